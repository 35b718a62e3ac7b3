"""Finds the files that can define a script's FLARE job, and reviews them."""

from __future__ import annotations

import ast
import dataclasses
import json
import os
import re
import warnings
from collections.abc import Iterator, Sequence
from importlib.util import decode_source
from pathlib import Path

from .commands import review_commands
from .configuration import has_standard_name, review_configuration
from .modules import Module
from .python_job import review_modules
from .review import Finding, ModelCall, Review, Setting

MAX_FILE_MIB = 16
_CODE_SUFFIXES = (".py", ".ipynb")
_CONFIGURATION = re.compile(r"\.(json|conf|hocon|ya?ml)(\.default)?$")
# Those that the hash of a trainer's folder omits, and installed packages, such as FLARE itself.
_IGNORED_FOLDERS = {"__pycache__", ".git", ".venv", "venv", ".ipynb_checkpoints", "site-packages"}
# A notebook's shell commands and magics, with their continuation lines.
_MAGIC = re.compile(r"^([ \t]*)[!%](?:.*\\\n)*.*", re.MULTILINE)
_MAY_DEFINE_JOB = re.compile(rb"flare|_filter", re.IGNORECASE)


def review_project(script: Path, folders: Sequence[Path]) -> Review:
    """Reviews all files in `folders`, and those near the script that belong to its job. All paths are absolute.

    A file that may be a part of the job and cannot be read is a finding, and not an error.
    """
    files = sorted({*(file for folder in folders for file in _list_files(folder)), *_find_neighbors(script)})
    base = Path(os.path.commonpath([*folders, *(file.parent for file in files)]))
    review = Review()
    modules: dict[str, Module] = {}
    by_name: dict[str, list[Module]] = {}
    for file in files:
        path = file.relative_to(base).as_posix()
        try:
            if (tree := _read_file(review, file, path)) is not None:
                modules[path] = Module(path, tree, by_name)
        except OSError as error:
            review.findings.append(Finding(file.name, path, f"It cannot be read ({error.strerror})."))

    try:
        review_modules(review, modules.values(), modules.get(script.relative_to(base).as_posix()))
    except RecursionError:
        review.findings.append(Finding("project", ".", "Its Python code is nested too deeply to be read."))
    review.settings = [_locate_model(setting, base, script, list(modules)) for setting in review.settings]
    return review


def _list_files(folder: Path) -> Iterator[Path]:
    for parent, children, names in os.walk(folder):
        children[:] = [name for name in children if name not in _IGNORED_FOLDERS]
        yield from (Path(parent, name) for name in names if _is_relevant(name))


def _is_relevant(name: str) -> bool:
    return name.endswith((*_CODE_SUFFIXES, ".sh")) or _CONFIGURATION.search(name) is not None


def _find_neighbors(script: Path) -> Iterator[Path]:
    """Yields the job's files above the script, in FLARE's two layouts: `src/client.py` and `app/custom/client.py`."""
    for app in [folder.parent for folder in script.parents if folder.name == "custom"][:1]:
        has_meta = any(app.parent.glob("meta.*"))
        for folder in app.parent.glob("*/config") if has_meta else [app / "config"]:
            yield from _list_files(folder)
        yield from (file for file in app.parent.glob("meta.*") if _is_relevant(file.name))

    names = [b"nvflare", os.fsencode(script.parent.name), os.fsencode(script.name)]
    for file in script.parent.parent.glob("*.py"):
        is_readable = file.is_file() and os.access(file, os.R_OK) and file.stat().st_size <= MAX_FILE_MIB * 2**20
        text = file.read_bytes() if is_readable else b""
        if all(name in text for name in names):
            yield from (one for one in file.parent.iterdir() if _is_relevant(one.name))
            return


def _read_file(review: Review, file: Path, path: str) -> ast.Module | None:
    """Reviews a configuration file, or returns the syntax of code."""
    if not file.is_file():
        return None
    is_code = path.endswith(_CODE_SUFFIXES)
    if file.stat().st_size > MAX_FILE_MIB * 2**20:
        # Any other file of this size holds data.
        if is_code or has_standard_name(path):
            review.findings.append(Finding(file.name, path, f"It is larger than {MAX_FILE_MIB} MiB, and is not read."))
        return None

    content = file.read_bytes()
    if path.endswith(".sh"):
        review_commands(review, path, content.decode(errors="replace"))
        return None
    if not is_code:
        review_configuration(review, path, content.decode("utf-8-sig", errors="replace"))
        return None
    try:
        if path.endswith(".ipynb"):
            return _read_notebook(review, path, content)
        return _parse_python(decode_source(content))
    except (SyntaxError, ValueError, LookupError, TypeError, RecursionError, MemoryError):
        if file.name == "job.py" or _MAY_DEFINE_JOB.search(content):
            review.findings.append(Finding(file.name, path, "It cannot be parsed by this version of Python."))
        return None


def _parse_python(text: str) -> ast.Module:
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        return ast.parse(text)


def _read_notebook(review: Review, path: str, content: bytes) -> ast.Module:
    """Joins the code cells. One that is not Python, such as a shell script, is left out unless it imports FLARE."""
    body: list[ast.stmt] = []
    for cell in json.loads(content)["cells"]:
        text = "".join(cell["source"]) if cell["cell_type"] == "code" else ""
        review_commands(review, path, text)
        try:
            body += _parse_python(_MAGIC.sub(r"\1pass", text)).body
        except SyntaxError:
            if re.search(r"(from|import) nvflare|_filter\(", text):
                raise
    return ast.Module(body, [])


def _locate_model(setting: Setting, base: Path, script: Path, paths: list[str]) -> Setting:
    """Adds the folder from which the job imports its model: the job's own, or else the script's."""
    if not isinstance(setting.value, ModelCall):
        return setting
    stem = setting.value.reference.partition(":")[0].replace(".", "/")
    files = {base / path for path in paths}
    for root in [(base / setting.place.partition(":")[0]).parent, script.parent]:
        if files & {root / f"{stem}.py", root / stem / "__init__.py"}:
            return dataclasses.replace(setting, value=dataclasses.replace(setting.value, root=root))
    return setting
