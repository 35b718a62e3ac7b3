"""Reads job files, and the code that travels with a job."""

from __future__ import annotations

import os
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from .extras import require

# As YAML 1.2 and the node read them; PyYAML takes `1e-6` for text.
NUMBER = re.compile(r"[-+]?(\d+(\.\d*)?|\.\d+)[eE][-+]?\d+$")
# Hidden files, what tools generate, and the job file, as for `althing job submit --code`.
LEFT_OUT = re.compile(r"(^|/)(\.[^/]*|__pycache__|venv)$|^job\.yaml$")
MAX_CODE_BYTES = 512 * 1024


def read_job(path: str | os.PathLike[str]) -> dict[str, Any]:
    """Reads a job file into a dictionary that you can edit and pass to `node.job.submit(spec=...)`.

    Raises:
        ModuleNotFoundError: PyYAML is not installed.
        ValueError: the file is not a mapping.
    """
    require("notebook", "yaml")
    import yaml

    class Loader(yaml.SafeLoader):
        pass

    Loader.add_implicit_resolver("tag:yaml.org,2002:float", NUMBER, list("-+.0123456789"))
    with open(path, encoding="utf8") as file:
        job = yaml.load(file, Loader)
    if not isinstance(job, dict):
        raise ValueError(f"{os.fspath(path)} is not a job file. It must be a YAML mapping.")
    return job


def read_code(folder: str | os.PathLike[str]) -> list[dict[str, str]]:
    """Reads a trainer's folder for `node.job.submit(spec=..., code=...)`, and lists its files on standard error.

    Raises:
        ValueError: the folder is too large, or has a link or a file that is not UTF-8 text.
    """
    files, size_bytes = [], 0
    for path, file in _code_files(Path(folder), ""):
        size_bytes += file.stat().st_size
        if size_bytes > MAX_CODE_BYTES:
            raise ValueError(f"The code is larger than {MAX_CODE_BYTES // 1024} KiB. Keep data out of its folder.")
        try:
            files.append({"path": path, "text": file.read_bytes().decode()})
        except UnicodeDecodeError:
            raise ValueError(f"{path} is not UTF-8 text, so nobody can review it. Remove it from the folder.") from None
    print("Every member can read these files:", ", ".join(file["path"] for file in files), file=sys.stderr)
    return files


def _code_files(folder: Path, below: str) -> Iterator[tuple[str, Path]]:
    for entry in sorted(folder.iterdir()):
        path = below + entry.name
        if LEFT_OUT.search(path):
            continue
        if entry.is_symlink() or not (entry.is_dir() or entry.is_file()):
            raise ValueError(f"{path} is a link or a special file. Replace it with a copy.")
        yield from _code_files(entry, f"{path}/") if entry.is_dir() else [(path, entry)]
