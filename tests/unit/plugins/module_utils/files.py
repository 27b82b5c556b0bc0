"""A node's files, below a temporary folder."""

from __future__ import annotations

from pathlib import Path


def write(path: Path, text: str = "") -> None:
    """Write a file, with the folders above it."""
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


def apt_root(root: Path, installed: dict[str, str], offered: dict[str, str]) -> Path:
    """Write a system with packages, and a repository in it. Return the file for APT_CONFIG."""
    for folder in ("var/lib/apt/lists/partial", "var/cache/apt/archives/partial"):
        (root / folder).mkdir(parents=True)
    package = "Package: {}\nArchitecture: all\nVersion: {}\nMaintainer: me\nDescription: x\n{}\n"
    write(root / "status", "".join(package.format(*one, "Status: install ok installed\n") for one in installed.items()))
    index = "".join(package.format(*one, "Filename: ./x.deb\nSize: 1\n") for one in offered.items())
    write(root / "repository/Packages", index)
    write(root / "etc/apt/sources.list", f"deb [trusted=yes] file:{root}/repository ./\n")
    write(root / "apt.conf", f'Dir "{root}";\nDir::State::status "{root}/status";\nAPT::Sandbox::User "";\n')
    return root / "apt.conf"
