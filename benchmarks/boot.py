"""Measure the emulated boot of the lab's two guests, until SSH and the guest agent answer. Needs no lab, but root."""

from __future__ import annotations

import socket
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from _bench import Bench
from ansible_collections.cairn.hci.plugins.module_utils.engines.image import iso
from guest_image import ensure as debian_image
from host import require
from tiny_image import ensure as tiny_image

RUNS, SECONDS, LOOK = 5, 600, 0.25
MAC = "52:54:00:00:00:01"
# Without a key, the tiny guest would start no SSH server.
SEED = {
    "user_data": {"ssh_authorized_keys": ["ssh-ed25519 AAAA nobody"]},
    "network_config": {
        "version": 2,
        "ethernets": {"nic0": {"match": {"macaddress": MAC}, "addresses": ["10.0.2.15/24"]}},
    },
}


def answers(family: int, address: str | tuple[str, int], question: bytes, answer: bytes) -> bool:
    """Whether a socket of QEMU gives an answer at once."""
    with socket.socket(family) as connection:
        connection.settimeout(LOOK)
        try:
            connection.connect(address)
            connection.sendall(question)
            return answer in connection.recv(4096)
        except OSError:
            return False


def boot(image: Path, mebibytes: int, seed: Path) -> float:
    """Return the seconds from the start of QEMU until a guest answers. It has no network but a port on loopback."""
    with socket.create_server(("127.0.0.1", 0)) as free:
        ssh = free.getsockname()
    agent = str(seed.with_name("agent"))
    command = [
        *("qemu-system-x86_64", "-machine", "q35,accel=tcg", "-cpu", "max", "-m", str(mebibytes), "-nodefaults"),
        *("-display", "none", "-serial", "null", "-device", "VGA", "-device", "virtio-rng", "-device", "virtio-serial"),
        *("-drive", f"if=virtio,file={image},snapshot=on", "-drive", f"if=virtio,file={seed},format=raw,readonly=on"),
        *("-nic", f"user,model=virtio,mac={MAC},restrict=on,hostfwd=tcp:{ssh[0]}:{ssh[1]}-:22"),
        *("-chardev", f"socket,id=agent,path={agent},server=on,wait=off"),
        *("-device", "virtserialport,chardev=agent,name=org.qemu.guest_agent.0"),
    ]
    silent = [(socket.AF_INET, ssh, b"", b"SSH-"), (socket.AF_UNIX, agent, b'{"execute": "guest-ping"}\n', b"return")]
    start = time.monotonic()
    with subprocess.Popen(command) as qemu:
        try:
            while silent := [one for one in silent if not answers(*one)]:
                if qemu.poll() is not None or time.monotonic() - start > SECONDS:
                    sys.exit(f"{image.name} does not boot.")
                time.sleep(LOOK / 5)
            return time.monotonic() - start
        finally:
            qemu.kill()


def main() -> None:
    """Run the benchmark."""
    require(commands={"qemu-system-x86_64": "qemu-system-x86"})
    bench = Bench("boot")
    with tempfile.TemporaryDirectory() as folder:
        seed = Path(folder, "seed.iso")
        seed.write_bytes(iso.image(iso.seed_files("guest", SEED)))
        debian = bench.add("Debian's cloud image", [boot(debian_image([]), 384, seed)], "s")
        times = [boot(tiny_image(), 128, seed) for _ in range(RUNS)]
        bench.add("the tiny guest", times, "s", against=debian, target="10 s")
    bench.finish()


if __name__ == "__main__":
    main()
