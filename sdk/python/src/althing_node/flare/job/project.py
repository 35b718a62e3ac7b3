"""Finds the definition of a project's FLARE job, and runs it up to the job's start."""

from __future__ import annotations

import ast
import logging
import os
import re
import runpy
import sys
import traceback
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from ..names import is_client_name
from ..refusal import cannot_start
from ..source import Source, last_name
from . import parts
from .configuration import build_job, choose_client_app, review_privacy_policy
from .jobs import FedJob, record
from .review import MAX_NAMED, Review

# Those that the hash of a trainer's folder omits, and installed packages, such as FLARE itself.
_IGNORED_FOLDERS = {"__pycache__", ".git", ".venv", "venv", ".ipynb_checkpoints", "site-packages"}
_CONFIGURATION = re.compile(r"(config_fed_(server|client)|meta)\.(json|conf|ya?ml)(\.default)?")
_SCOPE = re.compile(rb"""(?s)(?=.*deploy_map).*\bscope["']?\s*[:=]\s*["']?(?!null\b)\w""")
_RUNNING = {"execute", "simulator_run"}
_EXPORTING = {"export", "export_job"}
_JOB_CLASS = re.compile(r"\w*(Recipe\w*|Job)")
_MAY_DEFINE_JOB = re.compile(rb"Recipe|Job|\.(execute|simulator_run|export)")
# In text that is not run: a template of `nvflare job create`, or a part of a job.
_TEMPLATE = re.compile(r"""nvflare\s+job\s+create\b.*?\s(?:-w|--template)[\s=]+\\?["']?([^\s"'\\]+)""")
_PLAIN_TEMPLATE = re.compile(r"(.*/)?(sag_(pt|np|tf|gnn)(_(in_proc|cell_pipe|metrics|mlflow|deploy_map))?)/?")
_UNUSUAL_PART = re.compile(
    r"add_\w+_filter|filter_type|task_(data|result)_filters|nvflare[\w.]*\.filters|exclude_vars|aggregat(or|ion_\w+) ?="
    r"|\b(?!FedAvg|NumpyFedAvg)\w+Recipe\(|workflows\.(?!fedavg|scatter_and_gather)|\.fedopt|\.he\b|WithHE"
    r"|fedprox_mu ?=|scope|SCOPE|class \w+\(\w*(FedAvg|Controller|ScatterAndGather|Aggregator|Filter)\)"
)

_log = logging.getLogger("althing_node")


@dataclass(frozen=True)
class Definition:
    job: FedJob
    folder: Path
    """Where the job's relative paths start."""


def load_definition(
    review: Review, named: Path, folders: Sequence[Path], site: str, arguments: Sequence[str], is_needed: bool
) -> Definition | None:
    """Returns the job of a project, or None if it has none or the operator has waived its file.

    Args:
        named: the project's folder, the Python file that defines the job, or the training script.
        folders: the project's folders. All paths are absolute.
        site: chooses among the apps of a job's configuration.
        arguments: the command line of a Python file that defines the job.
        is_needed: if False, Python files that seem to define plain FedAvg may fail, or be several.

    Raises:
        AlthingError: `trainer.cannot_start` if the project has several jobs, or no app for `site`.
    """
    files = sorted({file for folder in folders for file in _list_files(folder)})
    for file in files:
        if file.name == "privacy.json":
            review_privacy_policy(review, file)
        # A definition may copy this file into the job after its export.
        elif file.stem == "meta" and _CONFIGURATION.fullmatch(file.name) and _SCOPE.match(file.read_bytes()):
            review.refuse("scope", file.name, parts.SCOPE)
    if defines_job(named):
        return _run_file(review, named, arguments)

    configurations = _list_configurations(review, _find_own_configuration(named), site, is_named=True)
    if not configurations:
        candidates = [file for file in _find_job_files(named, files) if not _is_waived(review, file)]
        is_optional = not is_needed and all(map(_seems_plain, candidates))
        if len(candidates) > 1 and is_optional:
            _log.warning(
                "The project has several jobs for FedAvg. None of them is run, so their settings do not apply."
            )
            return None
        if candidates:
            return _run_file(review, _choose_one(candidates), arguments, is_optional)
        servers = [file for file in files if _CONFIGURATION.fullmatch(file.name) and "server" in file.name]
        if servers:
            configurations = _list_configurations(review, _choose_one(servers).parent, site, is_named=False)
        if not any(map(_is_for_client, configurations)):
            configurations += filter(_is_for_client, files)
    if configurations:
        return _build_configured(review, configurations)
    _review_unread(review, files)
    return None


def defines_job(file: Path) -> bool:
    """Whether a Python file builds or starts a FLARE job, as opposed to training at a site. Runs nothing."""
    calls = _list_calls(file)
    if calls.isdisjoint(_RUNNING | _EXPORTING) and not any(map(_JOB_CLASS.fullmatch, calls)):
        return False
    try:
        names = Source(file, [file.parent]).flare_names
    except (SyntaxError, ValueError):
        return True
    return calls.isdisjoint({"receive", "patch"}) and not all(map(is_client_name, names))


def _list_calls(file: Path) -> set[str]:
    if file.suffix != ".py" or not file.is_file() or not _MAY_DEFINE_JOB.search(content := file.read_bytes()):
        return set()
    try:
        nodes = ast.walk(ast.parse(content))
    except (SyntaxError, ValueError):
        # Running it will show the error.
        return set(_RUNNING) if b"nvflare" in content else set()
    return {last_name(node.func) or "" for node in nodes if isinstance(node, ast.Call)}


def _list_files(folder: Path) -> Iterator[Path]:
    for parent, children, names in os.walk(folder):
        children[:] = [name for name in children if name not in _IGNORED_FOLDERS]
        yield from (Path(parent, name) for name in names)


def _find_job_files(named: Path, files: Sequence[Path]) -> list[Path]:
    """Prefers the files that start a job to those that only build one, and then those that are nearest."""
    above = [] if named.is_dir() else sorted(named.parent.parent.glob("*.py"))
    above = [file for file in above if os.access(file, os.R_OK) and _mentions(file, named.parent.name, named.name)]
    found = [file for file in dict.fromkeys([*files, *above]) if defines_job(file)]
    found = [file for file in found if _list_calls(file) & (_RUNNING | _EXPORTING)] or found
    if not named.is_dir():
        found = [file for file in found if _mentions(file, named.name)] or found
    return [file for file in found if file.parent in (named, named.parent)] or found


def _mentions(file: Path, *words: str) -> bool:
    return file.is_file() and all(os.fsencode(word) in file.read_bytes() for word in words)


def _is_waived(review: Review, file: Path) -> bool:
    if review.is_waived(file.name):
        review.refuse(file.name, str(file), "Its filters and its other settings are not read.")
    return review.is_waived(file.name)


def _choose_one(files: Sequence[Path]) -> Path:
    if len(files) > 1:
        base = os.path.commonpath(files)
        listed = ", ".join(os.path.relpath(file, base) for file in files[:MAX_NAMED])
        others = f" and {len(files) - MAX_NAMED} more" if len(files) > MAX_NAMED else ""
        raise cannot_start(
            f"The project has several FLARE jobs: {listed}{others}. "
            "Name the one to run, or the script in its folder, in place of the script or the project's folder."
        )
    return files[0]


def _find_own_configuration(named: Path) -> Path:
    """Returns the folder `app/config` for a script in `app/custom`, and otherwise `config` beside the script."""
    apps = [folder.parent for folder in named.parents if folder.name == "custom"][:1]
    return (apps or [named if named.is_dir() else named.parent])[0] / "config"


def _list_configurations(review: Review, folder: Path, site: str, is_named: bool) -> list[Path]:
    """Returns one file of each kind. What this app lacks comes from the job's other apps.

    Args:
        is_named: whether the operator has named this app. Otherwise the job decides which app the site runs.
    """

    def find(parent: Path, pattern: str) -> list[Path]:
        return [file for file in sorted(parent.glob(pattern)) if _CONFIGURATION.fullmatch(file.name)]

    job = folder.parent.parent
    meta, own = find(job, "meta.*"), find(folder, "config_fed_*")
    others = find(job, "*/config/config_fed_*") if meta else []
    clients = [file for file in others if _is_for_client(file)]
    is_chosen = is_named and any(map(_is_for_client, own))
    chosen = [] if is_chosen or not clients else [choose_client_app(review, meta[0], clients, site)]
    by_kind: dict[str, Path] = {}
    for file in [*chosen, *own, *others, *meta]:
        by_kind.setdefault(file.name.partition(".")[0], file)
    return list(by_kind.values()) if own or others else []


def _is_for_client(file: Path) -> bool:
    return file.name.startswith("config_fed_client.") and _CONFIGURATION.fullmatch(file.name) is not None


def _build_configured(review: Review, files: Sequence[Path]) -> Definition:
    client = next((file for file in files if "client" in file.name), files[0])
    apps = dict.fromkeys(file.parent.parent for file in [client, *files] if file.name.startswith("config"))
    folders = [app / "custom" if (app / "custom").is_dir() else app for app in apps]
    sys.path[:0] = map(str, folders)
    with record() as recording:
        job = build_job(review, files)
    for name, place in recording.unknown_calls:
        review.refuse(name, place, parts.COMPONENT)
    return Definition(job, folders[0])


def _run_file(review: Review, file: Path, arguments: Sequence[str], is_optional: bool = False) -> Definition | None:
    sys.argv = [str(file), *arguments]
    sys.path.insert(0, str(file.parent))
    # Many definitions export the job before they run it, and may add to it in between.
    with record(ends_at_export=not _list_calls(file) & _RUNNING) as recording:
        try:
            runpy.run_path(str(file), run_name="__main__")
        except (Exception, SystemExit) as error:
            has_failed = not isinstance(error, SystemExit) or error.code not in (None, 0)
            if has_failed and is_optional:
                _log.warning("%s has failed with %r, so its settings do not apply.", file.name, error)
                return None
            if has_failed:
                _report_failure(review, file, error)
                return None

    for name, place in recording.unknown_calls:
        review.refuse(name, place, "The adapter does not know what this does to the job.")
    if len(recording.jobs) != 1:
        review.refuse(file.name, file.name, f"It has built {len(recording.jobs)} jobs, and has started none.")
        return None
    return Definition(recording.jobs[0], file.parent)


def _report_failure(review: Review, file: Path, error: BaseException) -> None:
    """Raises `trainer.cannot_start` for a module of the project that lies above the job's folder."""
    if isinstance(error, ModuleNotFoundError) and error.name and "." not in error.name:
        for folder in file.parents[1:]:
            package = folder / error.name
            if package.with_suffix(".py").is_file() or any(package.glob("*.py")) or any(package.glob("*/*.py")):
                raise cannot_start(
                    f"{file.name} imports {error.name}, which is in {folder}. Add --folder={folder} before any `--`. "
                    "On a real node, approve that folder."
                )
    traceback.print_exception(error)
    reason = f"It failed before it started its job, with the {type(error).__name__} above."
    # That is how argparse ends.
    if isinstance(error, SystemExit):
        reason += " To give it arguments after `--`, pass this file or its folder instead of the script."
    review.refuse(file.name, file.name, reason)


def _seems_plain(file: Path) -> bool:
    """Whether neither a file nor the modules that it imports from its folder mention more than FedAvg."""
    try:
        return not any(_UNUSUAL_PART.search(ast.unparse(tree)) for tree in Source(file, [file.parent]).trees)
    except (SyntaxError, ValueError):
        return False


def _review_unread(review: Review, files: Sequence[Path]) -> None:
    """A job in a notebook or a shell script is not run, so it must be plain FedAvg."""
    for file in files:
        if file.suffix not in (".ipynb", ".sh") or "nvflare" not in (text := file.read_text(errors="replace")):
            continue
        templates = _TEMPLATE.findall(text.replace("\\\n", " "))
        if _UNUSUAL_PART.search(text) or not all(map(_PLAIN_TEMPLATE.fullmatch, templates)):
            reason = "Its job is not plain FedAvg, and is not read. Define it in job.py, or export it to the project."
            review.refuse(file.name, file.name, reason)
