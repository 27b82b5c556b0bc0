"""Measure the module domain with 1,000 domains, against a loop over community.libvirt.virt and libvirt's own listing.

Needs a converged lab. Defines the domains bench-* on the first node, never starts them, and removes them at the end.
"""

from __future__ import annotations

from _bench import Bench, Object, play, process, repeat, script, seconds

COUNT = 1000
SAMPLE = 20
NAMES = [f"bench-{number}" for number in range(COUNT)]
DOMAINS = [
    {
        "name": name,
        "vcpus": 2,
        "memory": "1GiB",
        "disks": [{"name": "root", "file": f"/var/lib/libvirt/images/{name}.raw"}],
        "nics": [{"name": "lan", "bridge": "lan"}],
    }
    for name in NAMES
]
PRESENT: Object = {"cairn.hci.domain": {"domains": "{{ domains }}"}}
# The loop defines about the same domain, with the XML that its users write.
XML = """
<domain type="qemu"><name>bench-{{ item }}</name><memory unit="GiB">1</memory><vcpu>2</vcpu>
<os><type arch="x86_64" machine="q35">hvm</type></os>
<devices>
<disk type="file" device="disk"><source file="/var/lib/libvirt/images/bench-{{ item }}.raw"/><target dev="vda"/></disk>
<interface type="bridge"><source bridge="lan"/><model type="virtio"/></interface></devices></domain>
"""
LOOP: Object = {
    "community.libvirt.virt": {"command": "define", "xml": XML},
    "loop": list(range(COUNT, COUNT + SAMPLE)),
}


def remove() -> float:
    """Remove the domains of this benchmark; return the seconds."""
    gone = [{"name": f"bench-{number}", "state": "absent"} for number in range(COUNT + SAMPLE)]
    return seconds({"cairn.hci.domain": {"domains": "{{ gone }}"}}, gone=gone)


def fresh() -> float:
    """Return the seconds for defining all domains."""
    remove()
    return seconds(PRESENT, domains=DOMAINS)


def listed() -> float:
    """Return the seconds that libvirt itself takes."""
    return float(script("list_domains.py")["seconds"])


def measure(bench: Bench) -> None:
    """Measure all figures."""
    note = f"scaled from {SAMPLE} domains"
    remove()
    # community.libvirt.virt needs python3-lxml.
    play([{"ansible.builtin.apt": {"name": "python3-lxml", "install_recommends": False}}])
    made = seconds(LOOP) / SAMPLE * COUNT
    by_loop = bench.add(f"{COUNT} domains, loop over community.libvirt.virt", [made], "s", note=note)
    kept = repeat(2, lambda: seconds(LOOP) / SAMPLE * COUNT)
    by_loop_again = bench.add(f"{COUNT} unchanged domains, the same loop", kept, "s", note=note)
    bench.add(f"{COUNT} domains, defined in one task", repeat(2, fresh), "s", against=by_loop)
    floor = bench.add(f"{COUNT} domains, listed by libvirt-python", repeat(5, listed), "s", note="in the process")
    again = repeat(5, lambda: seconds(PRESENT, domains=DOMAINS))
    task = bench.add(f"{COUNT} unchanged domains, in one task", again, "s")
    bench.add_gain(f"{COUNT} unchanged domains, one task against the loop", task, by_loop_again, least=100)
    runs = [process("domain", PRESENT, domains=DOMAINS) for _ in range(5)]
    own = [run.seconds for run in runs]
    alone = bench.add(f"{COUNT} unchanged domains, the module's process alone", own, "s")
    ratio = [alone["value"] / floor["value"]]
    bench.add(f"{COUNT} unchanged domains, the module against libvirt-python", ratio, "times as long", target="8")
    bench.add(f"peak memory of the module, with {COUNT} domains", [runs[0].memory], "MB", target="150 MB")
    bench.add(f"{COUNT} domains, removed in one task", [remove()], "s")


def main() -> None:
    """Run the benchmark and clean up."""
    bench = Bench("domains")
    try:
        measure(bench)
    finally:
        remove()
    bench.finish()


if __name__ == "__main__":
    main()
