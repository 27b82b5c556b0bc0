---
# The part of XAPI that xcp.yml uses, and all that the stand-in knows. compare.py holds it against XAPI's description.
# Each call has the types of its parameters after the session, and last that of its result.
calls:
  session.login_with_password: [string, string, string, string, session ref]
  session.logout: [void]
  task.create: [string, string, task ref]
  task.get_record: [task ref, task record]
  task.destroy: [task ref, void]
  pool.get_all_records: [(pool ref -> pool record) map]
  pool.add_to_other_config: [pool ref, string, string, void]
  pool.remove_from_other_config: [pool ref, string, void]
  host.get_all_records: [(host ref -> host record) map]
  host.get_server_certificate: [host ref, string]
  host.compute_free_memory: [host ref, int]
  host.get_vms_which_prevent_evacuation: [host ref, (VM ref -> string set) map]
  host.disable: [host ref, void]
  host.enable: [host ref, void]
  host.evacuate: [host ref, void]
  host.reboot: [host ref, void]
  host_metrics.get_all_records: [(host_metrics ref -> host_metrics record) map]
  PIF.get_all_records: [(PIF ref -> PIF record) map]
  PCI.get_all_records: [(PCI ref -> PCI record) map]
  PCI.get_dom0_access_status: [PCI ref, enum pci_dom0_access]
  PCI.disable_dom0_access: [PCI ref, enum pci_dom0_access]
  VM.get_all_records: [(VM ref -> VM record) map]
  VM.create: [VM record, VM ref]
  VM.get_uuid: [VM ref, string]
  VM.add_to_other_config: [VM ref, string, string, void]
  VM.remove_from_other_config: [VM ref, string, void]
  VM.start_on: [VM ref, host ref, bool, bool, void]
  VM.pool_migrate: [VM ref, host ref, (string -> string) map, void]
  VDI.get_all_records: [(VDI ref -> VDI record) map]
  VDI.create: [VDI record, VDI ref]
  VDI.remove_from_other_config: [VDI ref, string, void]
  VDI.destroy: [VDI ref, void]
  VBD.get_all_records: [(VBD ref -> VBD record) map]
  VBD.create: [VBD record, VBD ref]
  VIF.get_all_records: [(VIF ref -> VIF record) map]
  VIF.create: [VIF record, VIF ref]
  SR.get_all_records: [(SR ref -> SR record) map]
  SR.create: [host ref, (string -> string) map, int, string, string, string, string, bool, (string -> string) map, SR ref]
  PBD.get_all_records: [(PBD ref -> PBD record) map]
  PBD.create: [PBD record, PBD ref]
  PBD.plug: [PBD ref, void]

# Further parameters, which have a default.
defaulted:
  host.disable: [auto_enable]
  host.evacuate: [network, evacuate_batch_size]

# Newer than the description; ocaml/idl/datamodel.ml has them.
newer: [PCI.get_dom0_access_status, PCI.disable_dom0_access, pci_dom0_access]

# The calls that are made as Async.NAME.
long: [host.evacuate, VM.start_on, VM.pool_migrate, VDI.destroy, SR.create, PBD.plug]

enums:
  domain_type: [hvm]
  on_crash_behaviour: [restart]
  on_normal_exit: [destroy, restart]
  pci_dom0_access: [enabled, disable_on_reboot, disabled, enable_on_reboot]
  task_status_type: [pending, success, failure, cancelling, cancelled]
  vbd_mode: [RO, RW]
  vbd_type: [Disk]
  vdi_type: [user]
  vm_power_state: [Halted, Paused, Running, Suspended]

# The fields that are only read.
read:
  task: {status: enum task_status_type, error_info: string set}
  pool: {uuid: string, master: host ref, ha_enabled: bool, other_config: &map (string -> string) map}
  host: {uuid: string, name_label: string, address: string, enabled: bool, metrics: host_metrics ref, cpu_info: *map, chipset_info: *map}
  host_metrics: {live: bool, memory_total: int}
  PIF: {host: host ref, network: network ref, management: bool, IP: string, netmask: string, gateway: string, DNS: string}
  PCI: {host: host ref, pci_id: string, class_name: string, vendor_name: string, device_name: string}
  SR: {uuid: string, name_label: string, type: string, shared: bool, physical_size: int, physical_utilisation: int}
  PBD: {currently_attached: bool}
  VM: {uuid: string, is_control_domain: bool, is_a_snapshot: bool, power_state: enum vm_power_state, resident_on: host ref, VBDs: VBD ref set}
  VDI: {is_a_snapshot: bool}

# The fields that a constructor gets. They include all that have no default.
created:
  PBD: {host: host ref, SR: SR ref, device_config: *map, other_config: *map}
  VBD:
    <<: &device {VM: VM ref, other_config: *map, qos_algorithm_type: string, qos_algorithm_params: *map}
    VDI: VDI ref
    userdevice: string
    bootable: bool
    mode: enum vbd_mode
    type: enum vbd_type
    empty: bool
  VIF: {<<: *device, network: network ref, device: string, MAC: string, MTU: int}
  VDI:
    name_label: string
    name_description: string
    SR: SR ref
    virtual_size: int
    type: enum vdi_type
    sharable: bool
    read_only: bool
    other_config: *map
  VM:
    name_label: string
    name_description: string
    user_version: int
    is_a_template: bool
    affinity: host ref
    memory_static_max: int
    memory_dynamic_max: int
    memory_dynamic_min: int
    memory_static_min: int
    VCPUs_params: *map
    VCPUs_max: int
    VCPUs_at_startup: int
    actions_after_shutdown: enum on_normal_exit
    actions_after_reboot: enum on_normal_exit
    actions_after_crash: enum on_crash_behaviour
    PV_bootloader: string
    PV_kernel: string
    PV_ramdisk: string
    PV_args: string
    PV_bootloader_args: string
    PV_legacy_args: string
    domain_type: enum domain_type
    HVM_boot_policy: string
    HVM_boot_params: *map
    platform: *map
    PCI_bus: string
    recommendations: string
    has_vendor_device: bool
    other_config: *map
