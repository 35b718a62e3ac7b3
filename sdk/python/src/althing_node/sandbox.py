"""Examines the sandbox in which a node is about to start a job's code, and runs none of that code.

The node runs this module with its own namespaces and secrets as the argument, and reads the findings as JSON. Other
members may read the leaks too, so they name no path. Unmet requirements are shown only at this node.
"""

from __future__ import annotations

import ctypes
import fcntl
import importlib
import importlib.metadata
import json
import os
import re
import socket
import struct
import sys
import tomllib
from collections.abc import Iterator, Sequence
from pathlib import Path
from types import ModuleType

_NAMESPACES = {"net": "network", "pid": "processes", "ipc": "shared memory", "mnt": "files"}
# File systems that end with the sandbox.
_TRANSIENT = {"tmpfs", "proc", "devpts", "mqueue"}
_SIOCGIFFLAGS = 0x8913
_IFF_UP = 1
_MAX_REQUIREMENTS = 200
_MAX_LINE_LENGTH = 200
# The parser's time and memory grow with the square of a key's depth, and nobody has approved the file yet.
_MAX_PROJECT_KIB = 64
_MAX_DOTS_PER_LINE = 100
# An error's message is short.
_MAX_NAMED = 3


def leaks(namespaces: Sequence[str], secrets: Sequence[str], scratch_bytes: int) -> Iterator[str]:
    """Yields each way in which this process is not isolated.

    Args:
        namespaces: the node's, as the links in /proc/self/ns name them.
        secrets: `DEVICE:INODE` of the node's secret files and of each folder above them.
    """
    for kind, what in _NAMESPACES.items():
        if os.readlink(f"/proc/self/ns/{kind}") in namespaces:
            yield f"the code shares the node's {what}"
    if any(name != "lo" and _is_up(name) for _, name in socket.if_nameindex()):
        yield "the code has a network"
    if not re.search(r"^CapEff:\s*0+$", Path("/proc/self/status").read_text(), re.MULTILINE):
        yield "the code has capabilities"
    if any(int(number) > 2 and _is_inherited(int(number)) for number in os.listdir("/proc/self/fd")):
        yield "the code inherits an open file"

    mounts = {path: kind for path, kind in _mounts().items() if os.path.exists(path)}
    if any(f"{status.st_dev}:{status.st_ino}" in secrets for status in map(os.stat, mounts)):
        yield "the code sees the node's files"
    if any(Path(path).is_socket() for path in mounts):
        yield "the code reaches a socket outside"
    if any(kind not in _TRANSIENT and _is_writable(path) for path, kind in mounts.items()):
        yield "the code can write files that outlast it"

    given = [os.environ["ALTHING_DATA_DIR"], os.environ["ALTHING_RECORDS"]]
    if not all(os.path.exists(path) and os.statvfs(path).f_flag & os.ST_RDONLY for path in given):
        yield "the bundle and the records are not both mounted read-only"
    scratch = os.statvfs("/tmp")
    if mounts.get("/tmp") != "tmpfs" or not 0 < scratch.f_blocks * scratch.f_frsize <= scratch_bytes:
        yield "/tmp is not a tmpfs within bundles.scratchMiB"


def cuda_problem() -> str | None:
    """Returns why CUDA cannot use exactly one GPU here, or None if it can. Computes nothing on the GPU."""
    try:
        driver = ctypes.CDLL("libcuda.so.1")
    except OSError:
        return "libcuda.so.1 cannot be loaded"
    count = ctypes.c_int()
    if error := driver.cuInit(0) or driver.cuDeviceGetCount(ctypes.byref(count)):
        return f"CUDA fails with error {error}"
    return None if count.value == 1 else f"CUDA finds {count.value} GPUs instead of one"


def unmet(folder: Path) -> list[str]:
    """Returns the first few requirements of the code in `folder` that this environment does not meet."""
    try:
        if _is_too_large(folder / "pyproject.toml"):
            return [f"pyproject.toml has more than {_MAX_PROJECT_KIB} KiB, or {_MAX_DOTS_PER_LINE} dots in a line"]
        lines = _declared(folder)
        if len(lines) > _MAX_REQUIREMENTS:
            return [f"there are more than {_MAX_REQUIREMENTS}"]
        found = [problem for line in lines if (problem := _problem(line)) is not None]
    except ModuleNotFoundError as error:
        return [f"checking them needs the package {error.name}"]
    except (ValueError, TypeError, AttributeError, RecursionError, OSError):
        return ["requirements.txt or pyproject.toml cannot be read"]
    return found if len(found) <= _MAX_NAMED else [*found[:_MAX_NAMED], f"and {len(found) - _MAX_NAMED} more"]


def _is_too_large(project: Path) -> bool:
    text = project.read_bytes() if project.exists() else b""
    dots = max(line.count(b".") for line in text.split(b"\n"))
    return len(text) > _MAX_PROJECT_KIB * 1024 or dots > _MAX_DOTS_PER_LINE


def _declared(folder: Path) -> list[str]:
    lines: list[str] = []
    if (listed := folder / "requirements.txt").exists():
        lines += [re.sub(r"(^|\s)#.*", "", line).strip() for line in listed.read_text("utf-8-sig").splitlines()]
    if (project := folder / "pyproject.toml").exists():
        settings = tomllib.loads(project.read_text("utf-8"))
        lines += settings.get("project", {}).get("dependencies", [])
    return [line for line in lines if line]


def _problem(line: str) -> str | None:
    """Checks a requirement's name, version and marker (PEP 508). Its extras are not checked."""
    requirements = _first_of("packaging.requirements", "pip._vendor.packaging.requirements")
    shown = re.sub(r"[^ -~]", "?", line[:60])
    try:
        required = requirements.Requirement(line) if len(line) <= _MAX_LINE_LENGTH else None
        if required is None or required.url:
            raise ValueError
        # A FLARE script imports the SDK's stand-in.
        if required.name.lower() == "nvflare":
            return None
        if required.marker is not None and not required.marker.evaluate():
            return None
        is_met = required.specifier.contains(importlib.metadata.version(required.name), prereleases=True)
    except importlib.metadata.PackageNotFoundError:
        is_met = False
    except (ValueError, KeyError):
        return f"{shown} (only names and versions can be checked)"
    return None if is_met else shown


def _first_of(*names: str) -> ModuleType:
    for name in names:
        try:
            return importlib.import_module(name)
        except ModuleNotFoundError:
            continue
    raise ModuleNotFoundError(name=names[0].partition(".")[0])


def _mounts() -> dict[str, str]:
    """Returns the kind of file system at each mount point. See proc_pid_mountinfo(5)."""
    mounts = {}
    for line in os.fsdecode(Path("/proc/self/mountinfo").read_bytes()).rstrip("\n").split("\n"):
        fields = line.split(" ")
        path = re.sub(r"\\([0-7]{3})", lambda escape: chr(int(escape[1], 8)), fields[4])
        mounts[path] = fields[fields.index("-") + 1]
    return mounts


def _is_inherited(descriptor: int) -> bool:
    """What Python opens itself is not inheritable (PEP 446). The descriptor that listed the others is closed by now."""
    return os.path.lexists(f"/proc/self/fd/{descriptor}") and os.get_inheritable(descriptor)


def _is_writable(path: str) -> bool:
    return (os.path.isdir(path) or os.path.isfile(path)) and not os.statvfs(path).f_flag & os.ST_RDONLY


def _is_up(interface: str) -> bool:
    with socket.socket() as handle:
        answer = fcntl.ioctl(handle, _SIOCGIFFLAGS, struct.pack("40s", interface.encode()))
    return bool(struct.unpack_from("H", answer, 16)[0] & _IFF_UP)


if __name__ == "__main__":
    outside = json.loads(sys.argv[1])
    found = list(leaks(outside["namespaces"], outside["secrets"], outside["scratchBytes"]))
    cuda = {"cuda": cuda_problem()} if outside.get("triesCuda") else {}
    print(json.dumps({"leaks": found, "unmet": unmet(Path(os.environ["ALTHING_DATA_DIR"], "code")), **cuda}))
