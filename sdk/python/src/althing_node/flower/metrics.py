"""Finds an app's metrics in its source and with invented replies, so that their names depend on no record."""

from __future__ import annotations

import ast
import itertools
import logging
import math
import numbers
import random
import sys
from collections.abc import Callable, Container, Iterable, Mapping
from pathlib import Path
from typing import Any

from ..apps import parse_own_sources
from ..scalars import log_scalar
from .refusals import unsupported
from .trial import try_apart

# For each metric that an aggregation function returns: the key in a reply, and a factor.
Means = dict[str, tuple[str, float]]

_WEIGHTS = (3, 170, 41)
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


def probe_means(option: str, aggregate: Callable[[list[tuple[int, Any]]], Any], keys: Iterable[str]) -> Means:
    """Calls an aggregation function once with invented replies, and returns which means it computes.

    Args:
        option: the strategy's name for the function.
        aggregate: takes the number of examples and the metrics of each reply.
        keys: the metrics in each reply. Any other is invented when the function asks for it.

    Raises:
        AlthingError: `trainer.flower_unsupported` if it fails, or returns anything but weighted means.
    """
    advice = "Secure aggregation reveals only the mean of each metric, weighted by the number of examples."
    found, error = try_apart(lambda: _means_in(aggregate, keys))
    if error is not None:
        raise unsupported(f"{option}, which fails on invented replies with {error},", advice)
    for name, mean in found.items():
        if mean is None:
            raise unsupported(f"{option}, whose {name} is no weighted mean,", advice)

    _log.info("%s gives weighted means. The node computes those, and does not call it.", option)
    return {name: (key, factor) for name, (key, factor) in found.items()}


def _means_in(aggregate: Callable[[list[tuple[int, Any]]], Any], keys: Iterable[str]) -> dict[str, Any]:
    replies = [(weight, _Invented(weight, keys)) for weight in _WEIGHTS]
    found = dict(aggregate(list(replies)))

    def mean_of(value: object) -> tuple[str, float] | None:
        for key, factor in itertools.product(list(replies[0][1]), _FACTORS):
            mean = sum(weight * reply[key] for weight, reply in replies) / sum(_WEIGHTS)
            if isinstance(value, numbers.Real) and math.isclose(value, factor * mean, rel_tol=1e-6):
                return key, factor
        return None

    return {name: mean_of(value) for name, value in found.items()}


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
    """One reply's metrics, from 0 to 1. It has every key that is asked for."""

    def __init__(self, seed: int, keys: Iterable[str]):
        self._seed = seed
        for key in sorted(keys):
            self.__missing__(key)

    def __missing__(self, key: str) -> float:
        self[key] = random.Random(f"{self._seed} {key}").uniform(0.05, 0.95)
        return self[key]

    def __contains__(self, key: object) -> bool:
        return True

    def get(self, key: str, default: Any = None) -> Any:
        return self[key]


def _plain(value: Any, factor: float = 1) -> Any:
    return factor * float(value) if isinstance(value, numbers.Real) else value


def _texts(nodes: Iterable[ast.expr | None]) -> set[str]:
    return {node.value for node in nodes if isinstance(node, ast.Constant) and isinstance(node.value, str)}
