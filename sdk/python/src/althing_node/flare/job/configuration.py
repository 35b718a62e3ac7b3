"""Builds a job from its configuration files, in JSON, HOCON or YAML, and reads a site's privacy.json."""

from __future__ import annotations

import importlib
import re
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from ...errors import printable
from ..refusal import cannot_start
from . import parts
from .hocon import parse_hocon
from .jobs import ALL_SITES, DATA_FILTER, RESULT_FILTER, SERVER, Entry, FedJob
from .persistors import build_component
from .review import Review

# FLARE's own `{name}`, and the `${name}` of HOCON and YAML.
_VARIABLE = re.compile(r"\$?\{([\w.]+)\}")
_MAX_SUBSTITUTIONS = 10
_FILTERS = {"task_result_filters": RESULT_FILTER, "task_data_filters": DATA_FILTER}
# These name a class that FedOpt builds later, with the model's parameters.
_KEPT_AS_WRITTEN = ("optimizer_args", "lr_scheduler_args")


def build_job(review: Review, files: Sequence[Path]) -> FedJob:
    """Returns the job of `config_fed_server.*`, `config_fed_client.*` and `meta.*`. Call it while recording."""
    job = FedJob()
    for file in files:
        document = _read_document(review, file)
        if file.name.startswith("meta."):
            job.entries.append(Entry({"scope": document.get("scope")}, SERVER, file.name))
        else:
            job.entries += _Configuration(review, file.name, document).list_entries()
    return job


def choose_client_app(review: Review, meta: Path, files: Sequence[Path], site: str) -> Path:
    """Returns the `config_fed_client.*` of the app that a job's `deploy_map` gives to a site.

    Raises:
        AlthingError: `trainer.cannot_start` if it gives the site none, and the apps differ.
    """
    by_app = {file.parent.parent.name: file for file in reversed(files)}
    deployed = _read_document(review, meta).get("deploy_map")
    for app, stated in deployed.items() if isinstance(deployed, dict) else ():
        sites = _list_items(stated.get("targets") if isinstance(stated, dict) else stated)
        if app in by_app and (site in sites or ALL_SITES in sites):
            return by_app[app]
    if len({file.read_bytes() for file in by_app.values()}) > 1:
        raise cannot_start(
            printable(
                f"The job's apps {', '.join(sorted(by_app))} differ, and {meta.name} assigns none of them to {site}. "
            )
            + "Choose one of the job's sites with --site-name or ALTHING_SITE_NAME, or name the script in your "
            "site's app."
        )
    return files[0]


def review_privacy_policy(review: Review, file: Path) -> None:
    for scope in _list_items(_read_document(review, file).get("scopes")):
        for key in _FILTERS:
            for one in _list_items(scope.get(key)):
                review.refuse(_name_class(one) or key, file.name, parts.FILTER)


def _read_document(review: Review, file: Path) -> dict[str, Any]:
    """A file that cannot be read is a finding."""
    try:
        text = file.read_text("utf-8-sig")
        document = _parse_yaml(text) if {".yml", ".yaml"} & {*file.suffixes} else parse_hocon(text)
        if not isinstance(document, dict):
            raise ValueError("it is not a dictionary")
        return document
    except (OSError, ValueError, RecursionError) as error:
        cause = "it is nested too deeply" if isinstance(error, RecursionError) else error
        review.refuse(file.name, file.name, f"It cannot be read, because {cause}.")
        return {}


def _parse_yaml(text: str) -> Any:
    try:
        yaml = importlib.import_module("yaml")
    except ModuleNotFoundError as error:
        raise ValueError("the package pyyaml is not installed") from error
    try:
        return yaml.safe_load(text)
    except yaml.YAMLError as error:
        raise ValueError("it is not one plain YAML document") from error


class _Configuration:
    def __init__(self, review: Review, place: str, document: dict[str, Any]):
        self._review, self._place, self._document = review, place, document
        self._target = SERVER if place.startswith("config_fed_server") else ALL_SITES

    def list_entries(self) -> Iterator[Entry]:
        for key in ("components", "workflows", "executors"):
            for one in _list_items(self._document.get(key)):
                yield from self._build_entry(key, one.get("executor", one) if isinstance(one, dict) else one)
        for key, kind in _FILTERS.items():
            for chain in _list_items(self._document.get(key)):
                is_chain = isinstance(chain, dict) and "filters" in chain
                for one in _list_items(chain["filters"] if is_chain else chain):
                    yield from self._build_entry(key, one, kind, chain.get("tasks") if is_chain else None)

    def _build_entry(self, key: str, written: Any, kind: str | None = None, tasks: Any = None) -> Iterator[Entry]:
        name = key
        try:
            stated = self._substitute(written)
            name = _name_class(stated) or key
            if not self._review.is_waived(name):
                yield Entry(self._build(stated), self._target, self._place, stated.get("id"), kind, tasks)
                return
            cause = ""
        except Exception as error:
            cause = f" It cannot be built: {error!r}."
        self._review.refuse(name, self._place, (parts.FILTER if kind else parts.COMPONENT) + cause)

    def _build(self, stated: dict[str, Any]) -> Any:
        path = stated.get("path") or stated.get("class_path") or f"nvflare.{_name_class(stated)}"
        options = {
            name: self._build(one) if name not in _KEPT_AS_WRITTEN and _is_component(one) else one
            for name, one in (stated.get("args") or {}).items()
        }
        return build_component({"path": path, "args": options})

    def _substitute(self, value: Any, depth: int = 0) -> Any:
        """Fills in the file's own variables. FLARE's, such as `{SITE_NAME}`, stay."""
        if isinstance(value, dict):
            return {key: self._substitute(one, depth) for key, one in value.items()}
        if isinstance(value, list):
            return [self._substitute(one, depth) for one in value]
        if not isinstance(value, str):
            return value
        if whole := _VARIABLE.fullmatch(value):
            return self._look_up(whole, depth)
        return _VARIABLE.sub(lambda match: str(self._look_up(match, depth)), value)

    def _look_up(self, variable: re.Match[str], depth: int) -> Any:
        if depth > _MAX_SUBSTITUTIONS:
            raise ValueError(f"{variable[0]} refers to itself")
        value: Any = self._document
        for key in variable[1].split("."):
            if not isinstance(value, dict) or key not in value:
                return variable[0]
            value = value[key]
        return self._substitute(value, depth + 1)


def _is_component(value: Any) -> bool:
    is_named = isinstance(value, dict) and isinstance(value.get("path") or value.get("class_path"), str)
    return is_named and value.get("config_type") != "dict"


def _name_class(stated: Any) -> str | None:
    written = isinstance(stated, dict) and (stated.get("path") or stated.get("class_path") or stated.get("name"))
    return written.rpartition(".")[2].partition("#")[0] if isinstance(written, str) else None


def _list_items(value: Any) -> list[Any]:
    if isinstance(value, list):
        return value
    return [value] if value else []
