---
# The image in which AWX runs the playbooks of a clone: ansible-builder build --tag cairn-hci
version: 3
images:
  base_image:
    name: debian:13-slim
dependencies:
  ansible_core:
    package_pip: ansible-core>=2.22,<2.23
  ansible_runner:
    package_pip: ansible-runner
  python: requirements.txt
# ansible-builder expects dnf and ensurepip, so apt installs Python and the other packages first.
options:
  package_manager_path: /usr/bin/apt-get
  skip_pip_install: true
additional_build_steps:
  prepend_base:
    - RUN apt-get update && apt-get install -y --no-install-recommends git openssh-client python3-pip sshpass && apt-get distclean
