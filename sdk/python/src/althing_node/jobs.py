"""Reads job files, and the code that travels with a job."""

from __future__ import annotations

import os
import re
import sys
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

from .extras import require
from .git_ignore import IgnoreRules
from .record_likeness import is_named_like_records, looks_like_records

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


def read_code(
    folder: str | os.PathLike[str], include: Iterable[str | os.PathLike[str]] | str | os.PathLike[str] = ()
) -> list[dict[str, str]]:
    """Reads a trainer's folder for `node.job.submit(spec=..., code=...)`.

    Leaves out what Git ignores, hidden files, `__pycache__`, `venv` and `job.yaml`. Lists on standard error what it
    read and what it left out.

    Args:
        include: paths in the folder to send even if Git ignores them or they look like records.

    Raises:
        ValueError: the folder is too large, or has a link, a file that is not UTF-8 text, or one that looks like
            records and is not included.
    """
    root = Path(folder)
    named = [Path(one).as_posix() for one in ([include] if isinstance(include, str | os.PathLike) else include)]
    listed = dict(_code_files(root, "", IgnoreRules.read(root), False, named))
    sent = [path for path, is_sent in listed.items() if is_sent]
    left_out = [path for path, is_sent in listed.items() if not is_sent]

    for path in named:
        if path not in sent:
            raise ValueError(
                f"`include` names {path}, which is not a file that can be sent. Give the path of a file that is not "
                "hidden, relative to the code's folder."
            )
    if "train.py" in left_out:
        raise ValueError("Git ignores train.py. Change that rule, or pass include=['train.py'].")
    # Before the size, which records often exceed.
    _refuse_records([path for path in sent if is_named_like_records(path)], named)
    if sum((root / path).stat().st_size for path in sent) > MAX_CODE_BYTES:
        raise ValueError(f"The code is larger than {MAX_CODE_BYTES // 1024} KiB. Keep data out of its folder.")

    files = []
    for path in sent:
        try:
            files.append({"path": path, "text": (root / path).read_bytes().decode()})
        except UnicodeDecodeError:
            raise ValueError(f"{path} is not UTF-8 text, so nobody can review it. Remove it from the folder.") from None
    _refuse_records([file["path"] for file in files if looks_like_records(file["path"], file["text"])], named)

    print("Every member can read these files:", ", ".join(sent), file=sys.stderr)
    if left_out:
        print("Left out:", ", ".join(left_out), file=sys.stderr)
    return files


def _code_files(
    folder: Path, below: str, rules: IgnoreRules, is_in_ignored: bool, named: list[str]
) -> Iterator[tuple[str, bool]]:
    """Yields each path with whether it is sent."""
    for entry in sorted(folder.iterdir()):
        path = below + entry.name
        is_ignored = is_in_ignored or rules.ignores(entry.name, not entry.is_symlink() and entry.is_dir())
        is_wanted = any(one == path or one.startswith(f"{path}/") for one in named)
        if LEFT_OUT.search(path) or (is_ignored and not is_wanted):
            yield path, False
        elif entry.is_symlink() or not (entry.is_dir() or entry.is_file()):
            raise ValueError(f"{path} is a link or a special file. Replace it with a copy.")
        elif entry.is_dir():
            yield from _code_files(entry, f"{path}/", rules.enter(entry.name), is_ignored, named)
        else:
            yield path, True


def _refuse_records(paths: list[str], named: list[str]) -> None:
    unnamed = [path for path in paths if path not in named]
    if unnamed:
        raise ValueError(
            f"Every member could read what looks like records in {', '.join(unnamed)}. Move records out of the folder, "
            f"or list them in .gitignore. To send public data, pass include={named + unnamed}."
        )
