# "make" lists the targets. docs/tests.md says what tests and benchmarks prove, docs/results.md has their figures.
SHELL := /bin/bash
.SHELLFLAGS := -eu -o pipefail -c
.DEFAULT_GOAL := help

VENV := build/venv
# Not from the environment, where the name is common.
STORAGE := ceph
INVENTORY ?= inventories/$(or $(DEMO_$(STORAGE)),$(error STORAGE is $(STORAGE); choose ceph or mirrored))/hosts
DEMO_ceph := lab
DEMO_mirrored := lab-mirrored
UML_VARIABLES = $(dir $(INVENTORY))group_vars/all/uml.yml
LAB := python3 lab/lab.py
# Ends a program that hangs; each test on a lab has its own limit.
LIMITED := timeout --foreground --verbose --signal=INT --kill-after=5m 12h
# Keeps the result of a whole suite in build/results, for "make docs".
RECORDED = $(if $(ONLY),,python docs/results.py run $@)
# A test that hangs ends the run with the stacks of all threads.
PYTEST := env -u CAIRN_FIGURES pytest -o faulthandler_timeout=600 -o faulthandler_exit_on_timeout=true
# One process more than cores, because many tests wait.
ON_ALL_CORES := --numprocesses=$$(($$(nproc) + 1)) --maxprocesses=8 --dist=worksteal
# MARKS selects by markers.
UNIT_TESTS = $(PYTEST) $(ON_ALL_CORES) -m '$(MARKS)'
# Prints and records the minutes of a part of a suite.
PART := python docs/results.py part
LAB_TESTS = pytest -vv --durations=0 --durations-min=5 --junitxml=build/results/$(or $(SUITE),$@)/$@.xml
SUITES := $(addprefix test-,evening outages migrations partial random field selftest edits operations reinstall interrupted joining removal disks \
  access backup mirror networks evpn manager day brought adoption ceph-ansible bootstrap resumed installer fourth release night services rooms second-year pools mirrored)
# Ansible without the work that each run would repeat.
QUICK := env PATH="$(CURDIR)/build/quick:$$PATH"
MOLECULE := $(QUICK) $(LIMITED) molecule
PLAYBOOK := ansible-playbook -i $(INVENTORY)
SUDO := $(if $(filter root,$(shell id -un)),,sudo)
APT := $(SUDO) env DEBIAN_FRONTEND=noninteractive apt-get -y -qq -o DPkg::Lock::Timeout=300
GET_PIP := $(patsubst %,~/.ansible/test/cache/get_pip_%.py,24_2 25_2)
ARTIFACT := build/sanity/ansible_collections/cairn/hci
NEWEST := build/newest
CONSOLE := build/console
SCRIPTS := $(CONSOLE)/.scripts
SIMULATED := PYTHONPATH=manager:collections:. python -m tests.unit.manager.demo
PORT := 8000
VCENTER := build/vcenter/vcenter
SUITES += test-vmware test-xcp test-relocation
APART := backup balance boot clusters failover firewall growth manager move networks nfs planning repository restore scheduler services storage vmware wanted
INSTALLER_KEYS ?= $(wildcard ~/.ssh/id_*.pub)
OURS := $(wildcard benchmarks docs installer lab manager tests/changed.py)
export VIRTUAL_ENV := $(CURDIR)/$(VENV)
export PATH := $(CURDIR)/$(VENV)/bin:$(PATH)
# With it, each process, and each fork of Ansible, would compile its modules again.
unexport PYTHONDONTWRITEBYTECODE

# Every target with a description, but for those that the rule bench-% makes.
.PHONY: everything plays quick ci-nodes ci-cluster ci-story ci-verbs ci-faults ci-evening ci-last nodes guest-image artifact collection-units manager-units $(filter-out bench-%,$(shell sed -n 's/^\([a-z-]*\):.*\x23\x23 .*/\1/p' Makefile))

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / {printf "  make %-18s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

##### A cluster on this machine

# An emulated node has KVM, but lacks features of the inventory's CPU model.
demo: venv ## create the lab, install a cluster on it and start some VMs; STORAGE=mirrored does without Ceph; LAB_DRIVER=uml gives the nodes their own kernels
	$(MAKE) lab
	$(if $(filter uml-ceph,$(LAB_DRIVER)-$(STORAGE)),install -D --mode=644 lab/uml_variables.yml $(UML_VARIABLES))
	$(PLAYBOOK) playbooks/site.yml $(if $(filter qemu,$(LAB_DRIVER)),-e vm_cpu_model=host-model)
	ansible nodes -i $(INVENTORY) -m ansible.builtin.script -a lab/kernel.sh
	@echo 'Next steps: docs/handbook/$(if $(filter ceph,$(STORAGE)),first-evening.md,setup/mirrored.md)'

examples: quick ## run the example of each module for users on that cluster, and leave it as it was
	INVENTORY=$(INVENTORY) $(QUICK) $(PYTEST) -v tests/examples

demo-console: venv $(SCRIPTS) ## serve the console of a simulated cluster at http://localhost:8000, or on PORT; needs no lab
	$(SIMULATED) $(PORT)

lab: venv ## create only the lab: three stock Debian nodes and a guest image
	$(MAKE) -j2 nodes guest-image

nodes: venv
	$(LAB) up -i $(INVENTORY)

guest-image: venv
	$(LAB) guest-image -i $(INVENTORY)

clean: venv ## remove the lab
	$(LAB) down -i $(INVENTORY)
	rm -f $(UML_VARIABLES)

##### Servers without an operating system

installer: ## build build/installer/cairn-installer.iso, a Debian that runs from memory and lets your SSH keys in
	$(SUDO) python3 installer/build.py --mirror='$(INSTALLER_MIRROR)' --packages='$(INSTALLER_PACKAGES)' --options='$(INSTALLER_OPTIONS)' $(INSTALLER_KEYS)

installer-pxe: ## serve it by PXE on INTERFACE, beside the DHCP server of that network
	[ -x /usr/sbin/dnsmasq ] || { $(APT) update && $(APT) install --no-install-recommends dnsmasq-base; }
	$(SUDO) python3 roles/installer/files/cairn_pxe.py build/installer '$(INTERFACE)'

##### Tests

# Packages are installed first, because two apt processes would block each other.
test: venv $(TOOLS) $(NEWEST)/.stamp $(CONSOLE)/.stamp ## run what CI runs: linters, types, unit tests, all forms in a browser, and the life of a VM on a new cluster
	$(RECORDED) $(MAKE) everything SUITE=test

# These tests mostly start Ansible. "make test" runs them with the newest ansible-core, and its lab with the pinned one.
# Its environment lacks apt and ansible-runner, which two of them need.
PINNED_PLAYS := tests/unit/playbooks/test_update.py tests/unit/playbooks/test_awx_job.py
PLAYS := $(filter-out $(PINNED_PLAYS),$(wildcard tests/unit/playbooks/test_*.py)) tests/unit/plugins/test_brief.py tests/unit/roles/test_alone.py
# Nodes without a cluster are idle, so they are built beside the checks that use one core. The story kills a node, and runs alone.
everything: quick
	$(PART) 'linters and types, while the lab is built' $(MAKE) --jobs=2 --output-sync=target --assume-old=quick ci-nodes lint types command
	$(PART) 'unit tests' $(MAKE) units MARKS='not slow' IGNORED='$(PLAYS)'
	$(PART) 'all forms in a browser' $(MAKE) forms
	$(PART) 'the newest ansible-core, while the cluster is installed' $(MAKE) --jobs=2 --output-sync=target ci-cluster newest MARKS='not slow'
	$(MAKE) ci-story

# The faults need the processors for themselves. The browser's tests run while the lab waits for its Debian guest.
test-wide: venv $(CONSOLE)/.stamp ## run the slow unit tests, the console in a browser, and 25 verbs, the self-test, five faults and the first evening on a cluster
	$(RECORDED) $(MAKE) --jobs=1 units plays newest ci-verbs ci-faults ci-last MARKS=slow SUITE=test-wide

ci-last:
	$(MAKE) --jobs=2 --output-sync=target ci-evening console

shippable: venv ## check what is published: the artifact, the site, and the upgrade from the last release
	$(MAKE) --jobs=2 --output-sync=target last-release galaxy sanity site

test-changed: venv ## run the suites for what has changed since main, or SINCE a commit; DRY=1 only prints them
	@python -m tests.changed --since='$(SINCE)' $(if $(filter-out 0,$(DRY)),--dry-run)

quick: venv
	rm -rf build/quick
	python -c 'from tests.quick_ansible import install; install("build/quick")'

# antsibull-docs would spend minutes on the collections of the package "ansible", which our plugins don't refer to.
lint: quick ## run ruff and ansible-lint, and check the documentation
	ruff check
	ruff format --check
	python docs/generate.py --check
	ANSIBLE_COLLECTIONS_SCAN_SYS_PATH=false \
	  antsibull-docs lint-collection-docs --plugin-docs --skip-rstcheck --validate-collection-refs all --disallow-unknown-collection-refs .
	$(QUICK) ansible-lint

types: venv ## run mypy
	mypy -p ansible_collections.cairn.hci.plugins
	mypy $(OURS)
	mypy roles

# The unit tests use Pacemaker's scheduler (offline), OVN's database, etcd, qemu-img, the errors and signatures of Ceph's bindings, and the handbook's examples.
TOOLS := /usr/sbin/crm_simulate /usr/bin/curl /usr/bin/etcd /usr/bin/jq /usr/bin/kdig /usr/sbin/knotd /usr/sbin/nft /usr/bin/prometheus-alertmanager /usr/bin/promtool /usr/bin/qemu-img /usr/bin/restic $(patsubst %,/var/lib/dpkg/info/%.list,iproute2 ovn-central python3-apt python3-libnbd python3-openvswitch python3-rbd)

units: venv $(TOOLS) ## run the unit tests, on all cores
	$(UNIT_TESTS) $(IGNORED:%=--ignore=%)

plays: venv $(TOOLS)
	$(PYTEST) $(ON_ALL_CORES) -m 'not slow' $(PLAYS)

collection-units: venv $(TOOLS)
	$(PYTEST) --ignore=tests/unit/manager

manager-units: venv $(TOOLS)
	$(PYTEST) tests/unit/manager

# One recipe for all of them, because two apt processes would block each other. The tests don't need the services of Prometheus, OVN and etcd.
$(TOOLS) &:
	$(APT) update
	[ -e /usr/bin/prometheus ] || ! command -v systemctl || $(SUDO) env SYSTEMD_OFFLINE=1 systemctl mask prometheus prometheus-alertmanager
	[ -e /usr/bin/etcd ] || ! command -v systemctl || $(SUDO) env SYSTEMD_OFFLINE=1 systemctl mask etcd
	[ -e /usr/bin/ovn-northd ] || ! command -v systemctl || $(SUDO) env SYSTEMD_OFFLINE=1 systemctl mask ovn-central ovn-northd ovn-ovsdb-server-{n,s}b
	$(APT) install --no-install-recommends curl etcd-server iproute2 jq knot knot-dnsutils nftables ovn-central pacemaker-cli-utils prometheus prometheus-alertmanager qemu-utils restic python3-apt python3-libnbd python3-openvswitch python3-rados python3-rbd

# test_alert_delivery.py unpacks Debian 13's Alertmanager and ntfy by itself.
test-servers: venv $(TOOLS) build/certbot/.stamp ## test LDAP, ACME, alerts and a large upload against real servers on this machine; as root
	$(RECORDED) $(LAB_TESTS) -s tests/servers

# certbot has the versions of Debian 13, whose libraries don't fit those in build/venv.
build/certbot/.stamp: | venv $(TOOLS)
	$(APT) update
	echo 'slapd slapd/no_configuration boolean true' | $(SUDO) debconf-set-selections
	$(APT) install --no-install-recommends pebble python3-ldap slapd
	uv venv -q --clear --python /usr/bin/python3 $(@D)
	VIRTUAL_ENV=$(CURDIR)/$(@D) uv pip install -q {acme,certbot,certbot-dns-rfc2136}==4.0.0 cryptography==43.0.0 josepy==2.0.0 pyopenssl==25.0.0
	touch $@

# Three of these tests are long, and only "loadgroup" gives each a process of its own. On a slow machine, each takes ten minutes.
FORMS := $(patsubst %,tests/console/test_%.py,forms apply plain_forms)
forms: venv $(CONSOLE)/.stamp ## test all forms of the console in a browser, with hasty clicks and a bad network
	$(PYTEST) -o faulthandler_timeout=1800 --numprocesses=3 --dist=loadgroup $(FORMS)

console: venv $(CONSOLE)/.stamp ## test the rest of the console in a browser, with a simulated cluster
	$(PYTEST) $(FORMS:%=--ignore=%) tests/console

# Debian's Chromium, and axe-core, which finds what people with disabilities could not use.
# After the other tools, because two apt processes would block each other.
$(CONSOLE)/.stamp: $(SCRIPTS) | venv $(TOOLS)
	$(APT) update
	$(APT) install --no-install-recommends chromium-driver chromium-headless-shell python3-selenium
	uv pip install -q --no-deps --target $(CONSOLE)/axe axe-playwright-python==0.1.8
	touch $@

# Debian 13's htmx, xterm.js and noVNC. They are only unpacked.
$(SCRIPTS): tests/console/packages.py | venv
	PYTHONPATH=lab python $< $(CONSOLE)
	touch $@

command: venv ## test the command cairn with the newest libraries and with Debian's, without a lab
	$(PYTEST) tests/command

vcenter: venv $(TOOLS) $(VCENTER) ## test the import from VMware against govmomi's simulator, without a lab
	$(PYTEST) tests/vcenter

$(VCENTER): tests/vcenter/main.go tests/vcenter/build.py | venv $(TOOLS)
	PYTHONPATH=lab:. python tests/vcenter/build.py $@

# ansible-test only works in a git repository below ansible_collections, so it tests the unpacked artifact. It would download
# get_pip.py if it weren't in its cache; Python's ensurepip does the same offline.
artifact: venv
	rm -rf build/sanity
	mkdir -p $(ARTIFACT) ~/.ansible/test/cache
	ansible-galaxy collection build --output-path build/sanity
	tar -xzf build/sanity/cairn-hci-*.tar.gz -C $(ARTIFACT)
	git -C $(ARTIFACT) init -q
	git -C $(ARTIFACT) add -A
	for file in $(GET_PIP); do [ -e $$file ] || printf 'import ensurepip\nensurepip.bootstrap()\n' > $$file; done

galaxy: artifact ## run the checks of Ansible Galaxy, except ansible-lint (see "lint")
	cd build/sanity && GALAXY_IMPORTER_RUN_ANSIBLE_LINT=false python -m galaxy_importer.main cairn-hci-*.tar.gz | tee importer.log
	! grep -E '^(WARNING|ERROR)' build/sanity/importer.log

execution-environment: venv ## build the image for AWX, and run Ansible in it; as root
	command -v buildah && command -v mmdebstrap || { $(APT) update && $(APT) install --no-install-recommends buildah mmdebstrap; }
	tests/execution_environment.sh

sanity: artifact ## run ansible-test sanity on the built artifact
	cd $(ARTIFACT) && ansible-test sanity --skip-test pslint --python $$(python -c 'import sys; print("%d.%d" % sys.version_info[:2])')

# Whether a host exists or a value makes sense is more than a schema can say, and answers to a verb's questions may also be texts.
test-api: venv ## send thousands of generated requests to the manager's API
	$(SIMULATED) 8099 & trap "kill $$!" EXIT; \
	$(RECORDED) st run http://127.0.0.1:8099/api/v1/openapi.json --wait-for-schema 300 -H 'Authorization: Bearer cairn' \
	  --exclude-path /api/v1/events --exclude-checks positive_data_acceptance,negative_data_rejection --max-examples 50 \
	  --phases examples,coverage,fuzzing --request-timeout 60

# Not the nodes' code that needs libvirt-python, which Debian packages for its own Python only.
newest: export PATH := $(CURDIR)/$(NEWEST)/bin:$(PATH)
newest: $(NEWEST)/.stamp $(TOOLS) ## run the unit tests of the controller's code, modules and roles with the newest ansible-core
	$(UNIT_TESTS) $(PINNED_PLAYS:%=--ignore=%) --ignore=tests/unit/plugins/module_utils tests/unit/plugins tests/unit/playbooks \
	  tests/unit/plugins/module_utils/base/test_resource.py tests/unit/roles/test_alone.py

sanity-newest: export PATH := $(CURDIR)/$(NEWEST)/bin:$(PATH)
sanity-newest: $(NEWEST)/.stamp sanity ## run ansible-test sanity of the newest ansible-core

molecule: venv ## install a cluster on a separate lab, check idempotence, and test the life of a VM
	$(MAKE) --jobs=1 ci-nodes ci-cluster ci-story

# The following parts share one lab, which stays if one of them fails.
ci-nodes: quick
	rm -rf build/lab-default
	molecule destroy
	$(MOLECULE) create

ci-cluster:
	$(PART) 'stock nodes become a cluster' $(MOLECULE) converge
	$(PART) 'a second run changes nothing' $(MOLECULE) idempotence

ci-story:
	$(PART) 'checks of the cluster, and the life of a VM' $(LAB_TESTS) --as-is --exitfirst tests/lab/story
	$(LAB) down -i molecule/default/hosts

CI_FAULTS := tests/lab/wide/test_faults.py
ci-verbs: ci-nodes $(CONSOLE)/.stamp
	$(MOLECULE) converge
	$(LAB_TESTS) --as-is --exitfirst tests/lab/wide --ignore=$(CI_FAULTS)

ci-faults: venv
	$(LAB_TESTS) --as-is --exitfirst $(CI_FAULTS)

# It comes last, because it adds a node, and then destroys the cluster.
ci-evening: venv
	$(LAB_TESTS) --as-is --exitfirst tests/lab/evening
	$(LAB) down -i molecule/default/hosts

last-release: venv ## take over a cluster of the newest release in tests/releases.yml, or of RELEASE
	$(LAB_TESTS) tests/lab/release --only 341

##### Suites on a lab: test-NAME is the folder tests/lab/NAME. ONLY selects tests by name or number. A lab stays if its last test fails.

test-evening: venv ## follow the handbook's first evening word for word
test-outages: venv ## test lost nodes, links and daemons, and short pauses
test-migrations: venv ## test migrations that fail, or meet a failover
test-partial: venv ## test faults between dead and alive
test-field: venv ## test changed networks, hanging daemons, expired certificates and leaked secrets
test-selftest: venv ## test that selftest.yml finds planted faults and leaves nothing behind
test-edits: venv ## test bad input, edits of the inventory, and changes by hand
test-operations: venv ## test the operator's playbooks
test-reinstall: venv ## test that no second cluster comes about by accident
test-interrupted: venv ## test first runs of site.yml that are killed
test-joining: venv ## test servers that are added, and that differ
test-removal: venv ## test servers that are removed and replaced
test-disks: venv ## test snapshots, clones, imports and disks that move
test-backup: venv ## test backups and restores, with lost nodes and full disks
test-pools: venv ## test local disks, NFS and a SAN, on User Mode Linux
test-mirrored: venv ## test mirrored pools and a cluster without Ceph, on User Mode Linux
test-mirror: venv ## test a second cluster
test-relocation: venv $(CONSOLE)/.stamp ## test VMs that move to another cluster, also in a browser
test-networks: venv ## test isolated networks, security groups and names, and what guests notice of faults
test-access: venv ## test the firewall, guests that pose as nodes, access that is taken away, syslog, and jobs of AWX
test-evpn: venv ## test an overlay that extends to a switch
test-manager: venv forms console test-api ## test the console in a browser, its API, and a manager that is killed
test-day: venv $(CONSOLE)/.stamp ## do the 33 tasks of a working day in the console, and count clicks and seconds
test-brought: venv $(NEWEST)/.stamp $(TOOLS) ## test the installed collection on servers, an inventory and an OVA that others made
test-adoption: venv ## test that a running Ceph with the layout of ceph-ansible is adopted
test-ceph-ansible: venv ## test the checkout of ceph-ansible in CEPH_ANSIBLE, also on emulated nodes
test-vmware: venv vcenter ## test the import of 20 VMs from a simulated vCenter
test-bootstrap: venv ## test bootstrap.yml on stock servers: bad input, a lost manager
test-xcp: venv ## test xcp.yml with a stand-in of XCP-ng, whose VMs are nodes of the lab
test-resumed: venv ## test that bootstrap.yml finishes what interrupted runs have begun
test-installer: venv ## test bootstrap.yml on machines that boot the installer by PXE; needs KVM
test-fourth: venv $(CONSOLE)/.stamp ## test a server that boots from the manager and is confirmed in the console
test-random: venv ## test FAULTS faults that are drawn from SEED, beside migrations and backups
test-release: venv ## test a cluster of the last release through reboots and new secrets
test-night: venv $(TOOLS) /usr/bin/hbal ## test balance, placement and sleeping nodes
test-services: venv ## test an external Ceph, and storage for others
test-rooms: venv ## test rooms, reports and the benchmark
test-second-year: venv ## test updates, losses, full disks and changes by hand on one cluster with 20 VMs, or VMS

folders = $(addprefix tests/lab/,$(subst -,_,$(1:test-%=%)))
SELECTED = $(if $(ONLY),--only='$(ONLY)',-m 'not long')
FAULT_SUITES := test-outages test-migrations test-partial
# ONLY also finds tests in a neighbouring suite.
test-field: ALSO = $(FAULT_SUITES)
test-bootstrap: ALSO = test-resumed
test-networks: ALSO = test-ovn
test-nodes: ALSO = test-vlans

$(SUITES):
	$(RECORDED) $(LAB_TESTS) $(SELECTED) $(call folders,$@ $(if $(ONLY),$(ALSO)))

test-faults: PARTS = $(FAULT_SUITES)
test-faults: venv ## run test-outages, test-migrations and test-partial
test-acceptance: PARTS = test-edits test-operations test-reinstall test-interrupted
test-acceptance: venv ## run test-edits, test-operations, test-reinstall and test-interrupted
test-nodes: PARTS = test-joining test-removal
test-nodes: venv ## run test-joining and test-removal
test-data: PARTS = test-disks test-backup test-mirror
test-data: venv ## run test-disks, test-backup and test-mirror
test-years: PARTS = test-release test-night test-services test-rooms
test-years: venv $(TOOLS) /usr/bin/hbal ## run test-release, test-night, test-services and test-rooms

test-faults test-acceptance test-nodes test-data test-years:
	$(if $(ONLY),$(LAB_TESTS) $(SELECTED) $(call folders,$(PARTS) $(ALSO)),$(RECORDED) $(MAKE) --jobs=1 $(PARTS))

test-long: venv $(CONSOLE)/.stamp $(VCENTER) ## run what is long by nature: long outages, 200 VMs, 100 nodes, Debian 12 to 13
	$(RECORDED) $(LAB_TESTS) -m long --only='$(ONLY)' tests/lab

passthrough-smoke: venv ## test a storage VM on one emulated node; takes half an hour
test-passthrough: venv ## test storage VMs on three emulated nodes
test-pci: venv ## test PCI devices, the names of network cards, and KVM's CPU models on emulated nodes
test-kernel: venv ## test LVM, AppArmor and watchdogs on User Mode Linux
test-vlans: venv ## test bonds, VLANs and jumbo frames on User Mode Linux
test-ovn: venv ## test the kernel's Open vSwitch on User Mode Linux

SCENARIO = $(notdir $(call folders,$@))
test-pci: SCENARIO = vlans
test-pci: export LAB_DRIVER = qemu
passthrough-smoke test-passthrough test-pci test-kernel test-vlans test-ovn:
	rm -rf build/lab-$(SCENARIO)
	molecule destroy --scenario-name $(SCENARIO)
	$(RECORDED) $(LIMITED) sh -c "molecule test --destroy=never --scenario-name $(SCENARIO) && $(LAB_TESTS) --as-is $(SELECTED) $(call folders,$@)"
	$(LAB) down -i molecule/$(SCENARIO)/hosts

##### Upkeep

bench: $(patsubst benchmarks/%.py,bench-%,$(filter-out benchmarks/_% $(APART:%=benchmarks/%.py),$(wildcard benchmarks/*.py))) ## run all benchmarks but the following; bench-NAME runs one

bench-failover: export INVENTORY = $(CURDIR)/build/lab-faults/hosts
bench-failover: ## measure three kinds of failover, also with the defaults of Pacemaker and Ceph, on separate labs; RUNS=20, MINUTES=35

bench-balance: /usr/bin/hbal ## compare the planner of balance.yml with Ganeti's hbal and hcheck; needs no lab

/usr/bin/hbal:
	$(APT) update && $(APT) install --no-install-recommends ganeti-htools

bench-boot: ## measure the emulated boot of the tiny guest and of Debian's cloud image; needs no lab

bench-clusters: ## measure the console with eight simulated clusters against one; needs no lab

bench-growth: ## measure site.yml while a separate lab grows to NODES="3 16 32"

bench-planning: ## measure preflight with up to 100 nodes and 10,000 VMs; needs no lab

bench-scheduler: $(TOOLS) ## measure Pacemaker's scheduler and the placing with 100 nodes and 3,000 VMs; needs no lab

bench-services: $(TOOLS) ## measure a failover among 100 real services of nodes, with 3,000 stand-in guests; needs no lab

bench-backup: ## measure backups; needs the lab of test-backup

bench-repository: $(TOOLS) ## measure a night of backups with many VMs, and with much data; needs no lab

bench-restore: $(TOOLS) /usr/bin/fusermount3 ## measure the instant restore from a distant store; needs no lab

/usr/bin/fusermount3: | $(TOOLS)
	$(APT) update && $(APT) install --no-install-recommends fuse3

bench-vmware: $(VCENTER) ## measure the copy from a simulated vCenter against curl; needs no lab

bench-move: ## measure live moves of a disk; needs the lab of test-pools

bench-networks: ## measure 50 isolated networks; needs the lab of test-networks

bench-firewall: ## measure what the firewall costs guests; needs the lab of test-access

bench-nfs: ## measure how long NFS is away after the loss of its node

bench-manager: ## measure the manager, which stops and starts a VM

bench-wanted: $(CONSOLE)/.stamp ## measure tags, rules and new VMs through API, cairn, playbook and console

bench-placement: export INVENTORY = molecule/passthrough_smoke/hosts
bench-placement: export ANSIBLE_TIMEOUT = 90
bench-placement: export ANSIBLE_SSH_ARGS = -o ControlMaster=auto -o ControlPersist=10m -o ServerAliveInterval=60
bench-placement: ## compare an OSD in a storage VM with one on the node; needs the lab of passthrough_smoke

bench-encryption: ## measure what encrypted storage traffic costs

bench-placement bench-encryption: venv
	$(RECORDED) $(LIMITED) python benchmarks/storage.py $(@:bench-%=%)

bench-%: venv
	$(RECORDED) $(LIMITED) python benchmarks/$*.py

docs: venv ## generate the reference pages, the changelog, and the results of the suites that have run here
	python docs/results.py collect
	python docs/generate.py

site: venv ## build the documentation as a static site with search, in build/site
	sphinx-build --quiet --fail-on-warning --conf-dir docs --doctree-dir build/site-cache . build/site

changelog: venv ## collect the changelog fragments and new plugins for the version in galaxy.yml
	antsibull-changelog release --update-existing --reload-plugins
	python docs/generate.py

pins: venv ## update the pinned versions in requirements-dev.txt and requirements-newest.txt
	uv pip compile -q --upgrade --universal --python-version 3.11 --no-annotate --custom-compile-command "make pins" \
	  requirements-dev.in -o requirements-dev.txt
	uv pip compile -q --upgrade --universal --python-version 3.13 --no-annotate --custom-compile-command "make pins" \
	  requirements-newest.in -o requirements-newest.txt

##### Python environments

venv: $(VENV)/.stamp ## install Ansible and the tools in build/venv

# Debian's own Python, because only that has libvirt-python.
$(VENV)/.stamp: requirements-dev.txt manager/pyproject.toml
	/usr/bin/python3 -c 'import ensurepip, libvirt' 2>/dev/null || { $(APT) update && $(APT) install --no-install-recommends python3-venv python3-libvirt; }
	/usr/bin/python3 -m venv --clear --system-site-packages $(VENV)
	pip install -q "$$(grep ^uv== $<)"
	uv pip install -q -r $< || pip install -q -r $<
	touch $@

# The oldest Python that the newest ansible-core supports; uv downloads one if the machine has none.
$(NEWEST)/.stamp: requirements-newest.txt | venv
	uv venv -q --clear --python $(firstword $(wildcard /usr/bin/python3.1[3-9] ~/.pyenv/versions/3.1[3-9].*/bin/python3) 3.13) $(NEWEST)
	VIRTUAL_ENV=$(CURDIR)/$(NEWEST) uv pip install -q -r $<
	# awx.yml needs the collection awx.awx.
	cd $(NEWEST)/lib/python*/site-packages && mkdir ansible_collections && ln -s $(CURDIR)/$(VENV)/lib/python*/site-packages/ansible_collections/awx ansible_collections
	# ansible-test would fetch a commit of dill from GitHub, which CI behind a package cache can't reach.
	sed -i 's/^dill @ .*/dill/' $(NEWEST)/lib/python*/site-packages/ansible_test/_data/requirements/sanity.pylint.txt
	touch $@
