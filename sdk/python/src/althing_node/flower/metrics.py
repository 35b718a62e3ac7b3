"""Finds an app's metrics in its source and with invented replies, so that their names depend on no record."""

from __future__ import annotations

import ast
import contextlib
import itertools
import logging
import math
import numbers
import random
import sys
from collections.abc import Callable, Collection, Container, Iterable, Mapping
from pathlib import Path
from typing import Any

from ..apps import parse_own_sources
from ..scalars import log_scalar
from .refusals import unsupported
from .trial import try_apart

# For each metric that an aggregation function returns: the key in a reply, and a factor.
Means = dict[str, tuple[str, float]]
Aggregate = Callable[[list[tuple[int, Any]]], Any]

_WEIGHTS = (3, 170, 41)
# The size of each reply's values. The others show a function that caps values, or leaves some out.
_USUAL_SCALES = (1, 1, 1)
_UNUSUAL_SCALES = ((1e3, 1e3, 1e3), (1e11, 1e11, 1e11), (1, 0, 1), (-1e3, -1e3, -1e3))
_ROUNDED_DIGITS = range(2, 10)
# A mean may be given in percent.
_FACTORS = (1, 100)

_log = logging.getLogger("althing_node")


def own_sources(folder: Path, scripts: Iterable[Path]) -> list[ast.Module]:
    """Parses the project's scripts, and those of its modules that have been imported."""
    files = [getattr(module, "__dict__", {}).get("__file__") for module in list(sys.modules.values())]
    return parse_own_sources(folder, [*scripts, *(file for file in files if isinstance(file, str))])


def keys_beside(sources: list[ast.Module], weight_key: str) -> set[str]:
    """Returns the keys that the source writes beside `weight_key` in a dictionary."""
    found = [_texts(node.keys) for source in sources for node in ast.walk(source) if isinstance(node, ast.Dict)]
    return {key for keys in found if weight_key in keys for key in keys} - {weight_key}


def keys_within(sources: list[ast.Module], function: str) -> set[str]:
    """Returns the keys that functions of this name write in dictionaries."""
    nodes = [node for source in sources for node in ast.walk(source)]
    keys: set[str] = set()
    for body in (node for node in nodes if isinstance(node, ast.FunctionDef) and node.name == function):
        for node in ast.walk(body):
            if isinstance(node, ast.Dict):
                keys |= _texts(node.keys)
            elif isinstance(node, ast.Subscript) and isinstance(node.ctx, ast.Store):
                keys |= _texts([node.slice])
    return keys


def keys_reached(sources: list[ast.Module], function: str) -> set[str]:
    """Returns the keys that functions of this name may report: also those of `dict(...)`, and of what they call."""
    bodies = [node for source in sources for node in ast.walk(source) if isinstance(node, ast.FunctionDef)]
    keys: set[str] = set()
    reached = [function]
    for name in reached:
        for call in (node for body in bodies if body.name == name for node in ast.walk(body)):
            if isinstance(call, ast.Call):
                callee = getattr(call.func, "id", getattr(call.func, "attr", ""))
                if callee in ("dict", "update"):
                    keys |= {keyword.arg for keyword in call.keywords if keyword.arg}
                if callee not in reached and any(body.name == callee for body in bodies):
                    reached.append(callee)
    return keys.union(*(keys_within(sources, name) for name in reached))


def probe_means(option: str, aggregate: Aggregate, keys: Collection[str], possible: Collection[str]) -> Means:
    """Calls an aggregation function with invented replies, and returns which means it computes.

    Args:
        option: the strategy's name for the function.
        aggregate: takes the number of examples and the metrics of each reply.
        keys: the metrics in each reply. Any other is invented when the function asks for it.
        possible: the keys for which `key in metrics` holds.

    Raises:
        AlthingError: `trainer.flower_unsupported` if it fails, or returns anything but weighted means.
    """
    advice = "Secure aggregation reveals only the mean of each metric, weighted by the number of examples."
    found, error = try_apart(lambda: _means_in(aggregate, keys, possible))
    if error is not None:
        raise unsupported(f"{option}, which fails on invented replies with {error},", advice)
    for name, mean in found.items():
        if mean is None:
            raise unsupported(f"{option}, whose {name} is no weighted mean,", advice)

    _log.info("%s gives weighted means. The node computes those, unrounded, and does not call it.", option)
    return {name: (key, factor) for name, (key, factor) in found.items()}


def _means_in(aggregate: Aggregate, keys: Collection[str], possible: Collection[str]) -> dict[str, Any]:
    trials = [_matches(aggregate, keys, possible, _USUAL_SCALES)]
    for scales in _UNUSUAL_SCALES:
        # Where it fails, as in a check that an accuracy is at most 1, Flower has no result that could differ.
        with contextlib.suppress(Exception):
            trials.append(_matches(aggregate, keys, possible, scales))

    names = dict.fromkeys(name for trial in trials for name in trial)
    return {name: min(set.intersection(*(trial.get(name, set()) for trial in trials)), default=None) for name in names}


def _matches(
    aggregate: Aggregate, keys: Collection[str], possible: Collection[str], scales: tuple[float, ...]
) -> dict[str, set[tuple[str, float]]]:
    """Returns, for each metric that the function gives, the keys and factors of the means that equal it."""
    replies = [
        (weight, _Invented(weight, scale, keys, possible)) for weight, scale in zip(_WEIGHTS, scales, strict=True)
    ]
    found = dict(aggregate(list(replies)))

    def is_mean(value: object, key: str, factor: float) -> bool:
        mean = sum(weight * reply[key] for weight, reply in replies) / sum(_WEIGHTS)
        forms = [mean, *(round(mean, digits) for digits in _ROUNDED_DIGITS)]
        return isinstance(value, numbers.Real) and any(math.isclose(value, factor * one, rel_tol=1e-6) for one in forms)

    means = list(itertools.product({key for _, reply in replies for key in reply}, _FACTORS))
    return {name: {mean for mean in means if is_mean(value, *mean)} for name, value in found.items()}


def renamed(metrics: Mapping[str, Any], means: Means, taken: Container[str], prefix: str = "") -> dict[str, Any]:
    """Returns one reply's terms of the means, and its other metrics, which a job may name too.

    Args:
        taken: the names of the means of both kinds of reply.
        prefix: for each other metric that does not start with it.
    """
    used = {key for key, _ in means.values()}
    others = {prefix + key.removeprefix(prefix): value for key, value in metrics.items() if key not in used}
    terms = {name: _plain(metrics[key], factor) for name, (key, factor) in means.items() if key in metrics}
    return {name: _plain(value) for name, value in others.items() if name not in taken} | terms


def log_evaluation(server_round: int, metrics: Mapping[str, Any]) -> None:
    """Adds the numbers that `evaluate_fn` returned to this organization's own curves."""
    for name, value in metrics.items():
        if isinstance(value, numbers.Real):
            log_scalar(f"evaluate_fn/{name}", float(value), server_round)


class ServerEvaluation:
    """Runs the server's evaluation until it first fails, as it does where it needs a file that only the server had."""

    def __init__(self) -> None:
        self._has_failed = False

    def attempt(self, evaluate: Callable[[], None]) -> None:
        if self._has_failed:
            return
        try:
            evaluate()
        except Exception:
            self._has_failed = True
            _log.exception("The server's evaluate_fn has failed here. The job goes on, and does not call it again.")


class _Invented(dict[str, float]):
    """One reply's metrics, from 0 to `scale`. It has every key that is read, but admits only to the `possible` ones."""

    def __init__(self, seed: int, scale: float, keys: Iterable[str], possible: Collection[str]):
        self._seed, self._scale, self._possible = seed, scale, possible
        for key in sorted(keys):
            self.__missing__(key)

    def __missing__(self, key: str) -> float:
        self[key] = self._scale * random.Random(f"{self._seed} {key}").uniform(0.05, 0.95)
        return self[key]

    def __contains__(self, key: object) -> bool:
        # If the source shows no key at all, the client computes them.
        return key in self._possible or not self._possible

    def get(self, key: str, default: Any = None) -> Any:
        # The first call in `m.get("accuracy", m.get("acc"))` must not hide the second.
        return default if default and key not in self else self[key]


def _plain(value: Any, factor: float = 1) -> Any:
    return factor * float(value) if isinstance(value, numbers.Real) else value


def _texts(nodes: Iterable[ast.expr | None]) -> set[str]:
    return {node.value for node in nodes if isinstance(node, ast.Constant) and isinstance(node.value, str)}
