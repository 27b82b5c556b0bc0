---
# For all scenarios. Each creates its own lab from the inventory beside its molecule.yml, and leaves it to the tests in tests/lab.
prerun: false
shared_state: false
dependency:
  enabled: false
driver:
  name: default
  options:
    managed: false
ansible:
  env:
    ANSIBLE_CONFIG: ${MOLECULE_PROJECT_DIRECTORY}/ansible.cfg
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_SCENARIO_DIRECTORY}/hosts
  playbooks:
    create: ${MOLECULE_PROJECT_DIRECTORY}/molecule/create.yml
    destroy: ${MOLECULE_PROJECT_DIRECTORY}/molecule/destroy.yml
    converge: ${MOLECULE_PROJECT_DIRECTORY}/playbooks/site.yml
scenario:
  test_sequence: [create, converge, idempotence]
