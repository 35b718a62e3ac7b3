"""Reviews a job's configuration files, in JSON, HOCON or YAML, and a site's privacy.json."""

from __future__ import annotations

import importlib
import re
import shlex
from collections.abc import Iterator
from pathlib import PurePath
from typing import Any

from . import parts
from .hocon import parse_hocon
from .review import UNKNOWN, Finding, ModelCall, Review, Setting

_STANDARD_NAME = re.compile(r"config_fed_\w+\.|privacy\.json")
_FILTERS = re.compile(r"task_(data|result)_filters")
_SECTIONS = re.compile(r"\b(workflows|executors)\b")
_SCOPE = re.compile(r"""\bscope["']?\s*[:=]\s*["']?(?!null\b)\w""")
# FLARE's own `{name}`, and the `${name}` of HOCON and YAML.
_VARIABLE = re.compile(r"\$?\{([\w.]+)\}")
_CLASS_KEYS = ("path", "class_path", "name")
_SECTION_REASONS = {"workflows": parts.WORKFLOW, "executors": parts.COMPONENT, "components": parts.COMPONENT}


def has_standard_name(path: str) -> bool:
    return _STANDARD_NAME.match(PurePath(path).name) is not None


def review_configuration(review: Review, path: str, text: str) -> None:
    """Adds what one file has. It ignores files that do not configure FLARE."""
    name = PurePath(path).name
    if name.startswith("meta.") and "deploy_map" in text and _SCOPE.search(text):
        review.findings.append(Finding("scope", path, parts.SCOPE))
    has_sections = _SECTIONS.search(text) and ("nvflare" in text or "format_version" in text)
    if not (has_standard_name(path) or has_sections or _FILTERS.search(text) or "nvflare.app_common.filters" in text):
        return

    try:
        document = _parse_yaml(text) if {".yml", ".yaml"} & {*PurePath(path).suffixes} else parse_hocon(text)
        _Configuration(review, path, document).review()
    except (ValueError, RecursionError) as error:
        cause = error if isinstance(error, ValueError) else "it is nested too deeply"
        review.findings.append(Finding(name, path, f"It cannot be read, because {cause}."))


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
    def __init__(self, review: Review, path: str, document: Any):
        self._review, self._path, self._document = review, path, document
        self._mappings = list(_walk_mappings(document, set()))
        # A persistor may name its model by the ID of a component.
        self._model_ids = {one["model"] for one in self._mappings if isinstance(one.get("model"), str)}

    def review(self) -> None:
        for mapping in self._mappings:
            for key, value in mapping.items():
                if _FILTERS.fullmatch(str(key)):
                    self._review_filters(key, value)
                elif key in _SECTION_REASONS:
                    self._review_section(key, value)
                elif key in parts.REFUSED_OPTIONS:
                    parts.review_option(self._review, key, self._substitute(value), self._path)
            # FLARE also builds a class that is nested in the arguments of another.
            dotted = self._find_class(mapping)
            if dotted is not None and dotted.startswith("nvflare.") and not parts.is_harmless(dotted):
                self._refuse(parts.name_part(dotted), parts.explain_part(dotted))

    def _review_filters(self, key: str, chains: Any) -> None:
        for chain in _list_items(chains):
            for one in _list_items(chain.get("filters", chain) if isinstance(chain, dict) else chain):
                self._refuse(parts.name_part(self._find_class(one) or key), parts.FILTER)

    def _review_section(self, key: str, entries: Any) -> None:
        for entry in _list_items(entries):
            part = entry.get("executor", entry) if isinstance(entry, dict) else entry
            dotted = self._find_class(part)
            options = UNKNOWN if dotted is None else part.get("args") or {}
            if dotted is None or not isinstance(options, dict):
                self._refuse(key, parts.UNDETERMINED)
            elif parts.is_harmless(dotted):
                self._review_options(parts.name_part(dotted), {str(name): one for name, one in options.items()})
            elif str(part.get("id")) not in self._model_ids:
                self._refuse(parts.name_part(dotted), parts.explain_part(dotted, _SECTION_REASONS[key]))

    def _review_options(self, name: str, options: dict[str, Any]) -> None:
        for option, value in options.items():
            parts.review_option(self._review, option, self._substitute(value), self._path, name in parts.CONFIGURED)
            dotted = self._find_class(value) if option in parts.COMPONENT_OPTIONS else None
            if dotted is not None and not parts.is_harmless(dotted):
                self._refuse(parts.name_part(dotted), parts.explain_part(f"{option} {dotted}"))

        if name in parts.WORKFLOWS and "num_rounds" in options:
            self._note("rounds", self._substitute(options["num_rounds"]))
        if dotted := self._find_class(options.get("model")):
            keywords = self._substitute(options["model"].get("args") or {})
            reference = ":".join(dotted.rsplit(".", 1))
            self._note("model", ModelCall(reference, keywords=keywords) if isinstance(keywords, dict) else UNKNOWN)
        if isinstance(script := self._substitute(options.get("task_script_path")), str):
            self._note("arguments", self._substitute(options.get("task_script_args", "")), script)
        if isinstance(command := self._substitute(options.get("script") or options.get("command")), str):
            words = shlex.split(command)
            for index in [index for index, word in enumerate(words) if word.endswith(".py")][:1]:
                self._note("arguments", shlex.join(words[index + 1 :]), words[index])

    def _find_class(self, part: Any) -> str | None:
        written = next((part[key] for key in _CLASS_KEYS if key in part), None) if isinstance(part, dict) else None
        dotted = self._substitute(written)
        return dotted.partition("#")[0] if isinstance(dotted, str) else None

    def _substitute(self, value: Any) -> Any:
        """Fills in the file's own variables. Returns `UNKNOWN` for a value with any other, or with a nested object."""
        if isinstance(value, dict):
            if any(isinstance(one, dict) for one in value.values()):
                return UNKNOWN
            filled = {key: self._substitute(one) for key, one in value.items()}
            return UNKNOWN if any(one is UNKNOWN for one in filled.values()) else filled
        if not isinstance(value, str):
            return value

        variables = {name: self._look_up(name) for name in _VARIABLE.findall(value)}
        if any(one is UNKNOWN for one in variables.values()):
            return UNKNOWN
        if whole := _VARIABLE.fullmatch(value):
            return variables[whole[1]]
        return _VARIABLE.sub(lambda match: str(variables[match[1]]), value)

    def _look_up(self, name: str) -> Any:
        value = self._document
        for key in name.split("."):
            value = value.get(key, UNKNOWN) if isinstance(value, dict) else UNKNOWN
        is_plain = isinstance(value, int | float) or (isinstance(value, str) and not _VARIABLE.search(value))
        return value if is_plain else UNKNOWN

    def _refuse(self, name: str, reason: str) -> None:
        self._review.findings.append(Finding(name, self._path, reason))

    def _note(self, kind: str, value: Any, script: str | None = None) -> None:
        self._review.settings.append(Setting(kind, value, self._path, script))


def _list_items(value: Any) -> list[Any]:
    if isinstance(value, list):
        return value
    return [value] if value else []


def _walk_mappings(value: Any, seen: set[int]) -> Iterator[dict[Any, Any]]:
    """Yields each mapping once, although YAML's aliases can repeat it any number of times."""
    if not isinstance(value, dict | list) or id(value) in seen:
        return
    seen.add(id(value))
    if isinstance(value, dict):
        yield value
    for child in value.values() if isinstance(value, dict) else value:
        yield from _walk_mappings(child, seen)
