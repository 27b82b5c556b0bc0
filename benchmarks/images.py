"""Measure rbd_image with 500 images, against loops over `rbd create` (in a shell and in Ansible) and librbd alone.

This uses a pool with three copies and one with a single copy, because the lab's OSDs share the processors with the
measured programs, and three copies triple their work. Needs a converged lab. Creates and removes the pool `bench`.
"""

from __future__ import annotations

from typing import Any

from _bench import Bench, Object, play, process, repeat, script, seconds

COUNT = 500
SAMPLE = 20
POOL = "bench"
IMAGES = [{"name": f"bench-{number}", "pool": POOL, "size": "1GiB"} for number in range(COUNT)]
CREATE: Object = {"cairn.hci.rbd_image": {"images": "{{ images }}"}}
SHELL = "for i in $(seq {count}); do rbd create --size 1G {pool}/shell-$i || exit 1; done"
LOOP: Object = {
    "ansible.builtin.command": f"rbd create --size 1G {POOL}/loop-{{{{ item }}}}",
    "loop": list(range(SAMPLE)),
}


def pool(state: str, copies: int = 3) -> None:
    """Recreate the pool, or remove it with all its images."""
    gone = {"cairn.hci.ceph_pool": {"name": POOL, "state": "absent", "force": True}}
    options = {
        "application": "rbd",
        "pg_num": 32,
        "pg_autoscale_mode": "off",
        "size": copies,
        "min_size": min(copies, 2),
    }
    new = {"cairn.hci.ceph_pool": {"name": POOL, **options}}
    # Otherwise the first image would have to wait for the placement groups.
    wait = {
        "ansible.builtin.command": "ceph pg stat --format json",
        "register": "pgs",
        "until": "(pgs.stdout | from_json).pg_summary.num_pg_by_state "
        "| rejectattr('name', 'eq', 'active+clean') | length == 0",
        "retries": 60,
        "delay": 1,
    }
    play([gone, new, wait] if state == "present" else [gone])


def allow(allowed: bool) -> None:
    """Allow or forbid pools with a single copy, which Ceph refuses by default."""
    option = "mon mon_allow_pool_size_one"
    line = f"ceph config set {option} true" if allowed else f"ceph config rm {option}"
    play([{"ansible.builtin.command": line}])


def fresh(copies: int, task: Object, **variables: Any) -> float:
    """Return the seconds of a task in a new pool."""
    pool("present", copies)
    return seconds(task, **variables)


def librbd(copies: int) -> float:
    """Return the seconds that librbd itself takes, with as many threads as the module."""
    pool("present", copies)
    return float(script("create_images.py", POOL, COUNT)["seconds"])


def creation(bench: Bench, copies: int, turns: int) -> None:
    """Measure the creation of images. The ways take turns, because the machine's speed varies over time."""
    shell = {"ansible.builtin.shell": SHELL.format(count=COUNT, pool=POOL)}
    times = [
        (
            fresh(copies, shell),
            fresh(copies, LOOP) / SAMPLE * COUNT,
            librbd(copies),
            fresh(copies, CREATE, images=IMAGES),
        )
        for _ in range(turns)
    ]
    loops, samples, floors, made = [list(values) for values in zip(*times, strict=True)]
    what = f"{COUNT} images of {copies} {'copies' if copies > 1 else 'copy'}"
    by_shell = bench.add(f"{what}, shell loop over rbd create", loops, "s")
    note = f"scaled from {SAMPLE} images"
    by_loop = bench.add(f"{what}, Ansible loop over rbd create", samples, "s", note=note)
    floor = bench.add(f"{what}, librbd alone", floors, "s", note="in the process")
    task = bench.add(f"{what}, in one task", made, "s", against=floor)
    bench.add_gain(f"{what}, one task against the shell loop", task, by_shell, least=8)
    bench.add_gain(f"{what}, one task against the Ansible loop", task, by_loop, least=50)


def measure(bench: Bench) -> None:
    """Measure all figures."""
    creation(bench, copies=1, turns=2)
    creation(bench, copies=3, turns=3)
    again = repeat(5, lambda: seconds(CREATE, images=IMAGES))
    listing = repeat(3, lambda: seconds({"ansible.builtin.command": f"rbd ls --long --format json {POOL}"}))
    by_rbd = bench.add(f"{COUNT} images, rbd ls --long", listing, "s")
    bench.add(f"{COUNT} images, rbd_image unchanged", again, "s", against=by_rbd)

    pool("present")
    for what in ("made", "unchanged"):
        peak = process("rbd_image", CREATE, images=IMAGES).memory
        bench.add(f"peak memory of rbd_image, {COUNT} images {what}", [peak], "MB", target="150 MB")


def main() -> None:
    """Run the benchmark and clean up."""
    bench = Bench("images")
    try:
        allow(True)
        measure(bench)
    finally:
        pool("absent")
        allow(False)
    bench.finish()


if __name__ == "__main__":
    main()
