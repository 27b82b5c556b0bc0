<configuration>
  <resources>
    <template id="cairn-vm" class="ocf" provider="cairn" type="vm">
      <meta_attributes id="cairn-meta-template">
        <nvpair id="cairn-meta.allow-migrate-template" name="allow-migrate" value="true" />
        <nvpair id="cairn-meta.resource-stickiness-template" name="resource-stickiness" value="10000" />
        <nvpair id="cairn-meta.migration-threshold-template" name="migration-threshold" value="2" />
        <nvpair id="cairn-meta.failure-timeout-template" name="failure-timeout" value="10min" />
      </meta_attributes>
      <operations>
        <op id="cairn-op.start-template" interval="0" name="start" timeout="120s" />
        <op id="cairn-op.stop-template" interval="0" name="stop" timeout="240s" />
        <op id="cairn-op.monitor-template" interval="10s" name="monitor" timeout="60s" on-fail="restart" />
        <op id="cairn-op.probe-template" interval="0" name="monitor" timeout="60s" record-pending="false" />
        <op id="cairn-op.migrate_to-template" interval="0" name="migrate_to" timeout="1800s" on-fail="block" />
        <op id="cairn-op.migrate_from-template" interval="0" name="migrate_from" timeout="120s" />
      </operations>
    </template>
    <primitive id="vm-web2" class="ocf" provider="cairn" type="vm">
      <instance_attributes id="cairn-params-web2">
        <nvpair id="cairn-params.name-web2" name="name" value="web2" />
        <nvpair id="cairn-params.guest_shutdown-web2" name="guest_shutdown" value="restart" />
      </instance_attributes>
      <meta_attributes id="cairn-meta-web2">
        <nvpair id="cairn-meta.target-role-web2" name="target-role" value="Started" />
        <nvpair id="cairn-meta.priority-web2" name="priority" value="0" />
      </meta_attributes>
      <operations>
        <op id="cairn-op.stop-web2" interval="0" name="stop" timeout="420s" />
        <op id="cairn-op.start-web2" interval="0" name="start" timeout="120s" />
        <op id="cairn-op.monitor-web2" interval="10s" name="monitor" timeout="60s" on-fail="restart" />
        <op id="cairn-op.probe-web2" interval="0" name="monitor" timeout="60s" record-pending="false" />
        <op id="cairn-op.migrate_to-web2" interval="0" name="migrate_to" timeout="1800s" on-fail="block" />
        <op id="cairn-op.migrate_from-web2" interval="0" name="migrate_from" timeout="120s" />
      </operations>
      <utilization id="cairn-size-web2">
        <nvpair id="cairn-size.memory-web2" name="memory" value="2048" />
        <nvpair id="cairn-size.vcpus-web2" name="vcpus" value="1" />
      </utilization>
      <meta_attributes id="cairn-shared-web2" score="-1">
        <nvpair id="cairn-shared.allow-migrate-web2" name="allow-migrate" value="true" />
        <nvpair id="cairn-shared.resource-stickiness-web2" name="resource-stickiness" value="10000" />
        <nvpair id="cairn-shared.migration-threshold-web2" name="migration-threshold" value="2" />
        <nvpair id="cairn-shared.failure-timeout-web2" name="failure-timeout" value="10min" />
      </meta_attributes>
    </primitive>
    <primitive id="vm-db1" class="ocf" provider="cairn" type="vm">
      <instance_attributes id="cairn-params-db1">
        <nvpair id="cairn-params.name-db1" name="name" value="db1" />
      </instance_attributes>
      <meta_attributes id="cairn-meta-db1">
        <nvpair id="cairn-meta.target-role-db1" name="target-role" value="Started" />
        <nvpair id="cairn-meta.priority-db1" name="priority" value="5" />
      </meta_attributes>
      <utilization id="cairn-size-db1">
        <nvpair id="cairn-size.memory-db1" name="memory" value="1024" />
        <nvpair id="cairn-size.vcpus-db1" name="vcpus" value="1" />
      </utilization>
      <meta_attributes id="cairn-shared-db1" score="-1">
        <nvpair id="cairn-shared.allow-migrate-db1" name="allow-migrate" value="true" />
        <nvpair id="cairn-shared.resource-stickiness-db1" name="resource-stickiness" value="10000" />
        <nvpair id="cairn-shared.migration-threshold-db1" name="migration-threshold" value="2" />
        <nvpair id="cairn-shared.failure-timeout-db1" name="failure-timeout" value="10min" />
      </meta_attributes>
      <operations>
        <op id="cairn-op.start-db1" interval="0" name="start" timeout="120s" />
        <op id="cairn-op.stop-db1" interval="0" name="stop" timeout="240s" />
        <op id="cairn-op.monitor-db1" interval="10s" name="monitor" timeout="60s" on-fail="restart" />
        <op id="cairn-op.probe-db1" interval="0" name="monitor" timeout="60s" record-pending="false" />
        <op id="cairn-op.migrate_to-db1" interval="0" name="migrate_to" timeout="1800s" on-fail="block" />
        <op id="cairn-op.migrate_from-db1" interval="0" name="migrate_from" timeout="120s" />
      </operations>
    </primitive>
    <primitive id="vm-db2" class="ocf" provider="cairn" type="vm">
      <instance_attributes id="cairn-params-db2">
        <nvpair id="cairn-params.name-db2" name="name" value="db2" />
      </instance_attributes>
      <meta_attributes id="cairn-meta-db2">
        <nvpair id="cairn-meta.target-role-db2" name="target-role" value="Started" />
        <nvpair id="cairn-meta.priority-db2" name="priority" value="0" />
      </meta_attributes>
      <utilization id="cairn-size-db2">
        <nvpair id="cairn-size.memory-db2" name="memory" value="1024" />
        <nvpair id="cairn-size.vcpus-db2" name="vcpus" value="1" />
      </utilization>
      <meta_attributes id="cairn-shared-db2" score="-1">
        <nvpair id="cairn-shared.allow-migrate-db2" name="allow-migrate" value="true" />
        <nvpair id="cairn-shared.resource-stickiness-db2" name="resource-stickiness" value="10000" />
        <nvpair id="cairn-shared.migration-threshold-db2" name="migration-threshold" value="2" />
        <nvpair id="cairn-shared.failure-timeout-db2" name="failure-timeout" value="10min" />
      </meta_attributes>
      <operations>
        <op id="cairn-op.start-db2" interval="0" name="start" timeout="120s" />
        <op id="cairn-op.stop-db2" interval="0" name="stop" timeout="240s" />
        <op id="cairn-op.monitor-db2" interval="10s" name="monitor" timeout="60s" on-fail="restart" />
        <op id="cairn-op.probe-db2" interval="0" name="monitor" timeout="60s" record-pending="false" />
        <op id="cairn-op.migrate_to-db2" interval="0" name="migrate_to" timeout="1800s" on-fail="block" />
        <op id="cairn-op.migrate_from-db2" interval="0" name="migrate_from" timeout="120s" />
      </operations>
    </primitive>
    <primitive id="vm-off1" class="ocf" provider="cairn" type="vm">
      <instance_attributes id="cairn-params-off1">
        <nvpair id="cairn-params.name-off1" name="name" value="off1" />
      </instance_attributes>
      <meta_attributes id="cairn-meta-off1">
        <nvpair id="cairn-meta.target-role-off1" name="target-role" value="Stopped" />
        <nvpair id="cairn-meta.priority-off1" name="priority" value="0" />
      </meta_attributes>
      <utilization id="cairn-size-off1">
        <nvpair id="cairn-size.memory-off1" name="memory" value="1024" />
        <nvpair id="cairn-size.vcpus-off1" name="vcpus" value="1" />
      </utilization>
      <meta_attributes id="cairn-shared-off1" score="-1">
        <nvpair id="cairn-shared.allow-migrate-off1" name="allow-migrate" value="true" />
        <nvpair id="cairn-shared.resource-stickiness-off1" name="resource-stickiness" value="10000" />
        <nvpair id="cairn-shared.migration-threshold-off1" name="migration-threshold" value="2" />
        <nvpair id="cairn-shared.failure-timeout-off1" name="failure-timeout" value="10min" />
      </meta_attributes>
      <operations>
        <op id="cairn-op.start-off1" interval="0" name="start" timeout="120s" />
        <op id="cairn-op.stop-off1" interval="0" name="stop" timeout="240s" />
        <op id="cairn-op.monitor-off1" interval="10s" name="monitor" timeout="60s" on-fail="restart" />
        <op id="cairn-op.probe-off1" interval="0" name="monitor" timeout="60s" record-pending="false" />
        <op id="cairn-op.migrate_to-off1" interval="0" name="migrate_to" timeout="1800s" on-fail="block" />
        <op id="cairn-op.migrate_from-off1" interval="0" name="migrate_from" timeout="120s" />
      </operations>
    </primitive>
    <primitive id="vm-twin1" class="ocf" provider="cairn" type="vm">
      <instance_attributes id="cairn-params-twin1">
        <nvpair id="cairn-params.name-twin1" name="name" value="twin1" />
      </instance_attributes>
      <meta_attributes id="cairn-meta-twin1">
        <nvpair id="cairn-meta.target-role-twin1" name="target-role" value="Started" />
        <nvpair id="cairn-meta.priority-twin1" name="priority" value="0" />
      </meta_attributes>
      <utilization id="cairn-size-twin1">
        <nvpair id="cairn-size.memory-twin1" name="memory" value="1024" />
        <nvpair id="cairn-size.vcpus-twin1" name="vcpus" value="1" />
      </utilization>
      <meta_attributes id="cairn-shared-twin1" score="-1">
        <nvpair id="cairn-shared.allow-migrate-twin1" name="allow-migrate" value="true" />
        <nvpair id="cairn-shared.resource-stickiness-twin1" name="resource-stickiness" value="10000" />
        <nvpair id="cairn-shared.migration-threshold-twin1" name="migration-threshold" value="2" />
        <nvpair id="cairn-shared.failure-timeout-twin1" name="failure-timeout" value="10min" />
      </meta_attributes>
      <operations>
        <op id="cairn-op.start-twin1" interval="0" name="start" timeout="120s" />
        <op id="cairn-op.stop-twin1" interval="0" name="stop" timeout="240s" />
        <op id="cairn-op.monitor-twin1" interval="10s" name="monitor" timeout="60s" on-fail="restart" />
        <op id="cairn-op.probe-twin1" interval="0" name="monitor" timeout="60s" record-pending="false" />
        <op id="cairn-op.migrate_to-twin1" interval="0" name="migrate_to" timeout="1800s" on-fail="block" />
        <op id="cairn-op.migrate_from-twin1" interval="0" name="migrate_from" timeout="120s" />
      </operations>
    </primitive>
    <primitive id="vm-web1" class="ocf" provider="cairn" type="vm">
      <instance_attributes id="cairn-params-web1">
        <nvpair id="cairn-params.name-web1" name="name" value="web1" />
      </instance_attributes>
      <meta_attributes id="cairn-meta-web1">
        <nvpair id="cairn-meta.target-role-web1" name="target-role" value="Started" />
        <nvpair id="cairn-meta.priority-web1" name="priority" value="0" />
      </meta_attributes>
      <utilization id="cairn-size-web1">
        <nvpair id="cairn-size.memory-web1" name="memory" value="1024" />
        <nvpair id="cairn-size.vcpus-web1" name="vcpus" value="1" />
      </utilization>
      <meta_attributes id="cairn-shared-web1" score="-1">
        <nvpair id="cairn-shared.allow-migrate-web1" name="allow-migrate" value="true" />
        <nvpair id="cairn-shared.resource-stickiness-web1" name="resource-stickiness" value="10000" />
        <nvpair id="cairn-shared.migration-threshold-web1" name="migration-threshold" value="2" />
        <nvpair id="cairn-shared.failure-timeout-web1" name="failure-timeout" value="10min" />
      </meta_attributes>
      <operations>
        <op id="cairn-op.start-web1" interval="0" name="start" timeout="120s" />
        <op id="cairn-op.stop-web1" interval="0" name="stop" timeout="240s" />
        <op id="cairn-op.monitor-web1" interval="10s" name="monitor" timeout="60s" on-fail="restart" />
        <op id="cairn-op.probe-web1" interval="0" name="monitor" timeout="60s" record-pending="false" />
        <op id="cairn-op.migrate_to-web1" interval="0" name="migrate_to" timeout="1800s" on-fail="block" />
        <op id="cairn-op.migrate_from-web1" interval="0" name="migrate_from" timeout="120s" />
      </operations>
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="cairn-there-vm" rsc-pattern="^vm-">
      <rule id="cairn-there-rule" score="10000" boolean-op="or">
        <expression id="cairn-there-member" attribute="#feature-set" operation="defined" />
        <expression id="cairn-there-remote" attribute="#kind" operation="eq" value="remote" />
      </rule>
    </rsc_location>
    <rsc_location id="cairn-nodes-web1" rsc="vm-web1">
      <rule id="cairn-nodes.rule-web1" score="-INFINITY" boolean-op="and">
        <expression id="cairn-nodes.1-web1" attribute="#uname" operation="ne" value="node2" />
        <expression id="cairn-nodes.2-web1" attribute="#uname" operation="ne" value="node3" />
      </rule>
    </rsc_location>
    <rsc_location id="cairn-prefer-1-web1" rsc="vm-web1" node="node3" score="1000" />
    <rsc_location id="cairn-prefer-2-web1" rsc="vm-web1" node="node2" score="900" />
    <rsc_order id="cairn-order-web1" kind="Optional" symmetrical="false">
      <resource_set id="cairn-order.before-web1" sequential="false">
        <resource_ref id="vm-db1" />
        <resource_ref id="vm-db2" />
      </resource_set>
      <resource_set id="cairn-order.after-web1" sequential="false">
        <resource_ref id="vm-web1" />
      </resource_set>
    </rsc_order>
    <rsc_location id="cairn-disks-off1" rsc="vm-off1">
      <rule id="cairn-disks.rule-off1" score="-INFINITY">
        <expression id="cairn-disks.node-off1" attribute="#uname" operation="ne" value="node2" />
      </rule>
    </rsc_location>
    <rsc_location id="cairn-pair-twin1" rsc="vm-twin1">
      <rule id="cairn-pair.rule-twin1" score="-INFINITY" boolean-op="and">
        <expression id="cairn-pair.1-twin1" attribute="#uname" operation="ne" value="node2" />
        <expression id="cairn-pair.2-twin1" attribute="#uname" operation="ne" value="node3" />
      </rule>
    </rsc_location>
    <rsc_location id="cairn-cpu-node1">
      <resource_set id="cairn-cpu.set-node1" sequential="false">
        <resource_ref id="vm-twin1" />
      </resource_set>
      <rule id="cairn-cpu.rule-node1" score="-8000" boolean-op="or">
        <expression id="cairn-cpu.1-node1" attribute="#uname" operation="eq" value="node1" />
      </rule>
    </rsc_location>
    <rsc_colocation id="cairn-domain-f4323cb6f2baf23f" score="-20000" rsc="vm-web2" with-rsc="vm-web1" node-attribute="cairn-domain" />
    <rsc_colocation id="cairn-together-db" score="INFINITY">
      <resource_set id="cairn-together.set-db" sequential="true">
        <resource_ref id="vm-db1" />
        <resource_ref id="vm-db2" />
      </resource_set>
    </rsc_colocation>
    <rsc_location id="cairn-owner-twin1" rsc="vm-twin1" node="node2" score="10" />
    <rsc_location id="cairn-stale-twin1" rsc="vm-twin1" node="node3" score="-INFINITY" />
    <rsc_location id="drained-node1-web2" rsc="vm-web2" node="node1" score="15000" />
  </constraints>
</configuration>
