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
from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from ..apps import parse_own_sources
from ..dry_run import DryRunError, try_apart
from ..scalars import log_scalar
from .refusals import unsupported

# For each metric that an aggregation function returns: the key in a reply, and a factor.
Means = dict[str, tuple[str, float]]
Aggregate = Callable[[list[tuple[int, Any]]], Any]

TRAIN_PREFIX = "train_"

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


def keys_beside(sources: list[ast.Module], weight_key: str) -> list[set[str]]:
    """Returns the other keys of each dictionary in the source that has `weight_key`."""
    found = [_texts(node.keys) for source in sources for node in ast.walk(source) if isinstance(node, ast.Dict)]
    return [keys - {weight_key} for keys in found if weight_key in keys]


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


@dataclass
class JobMetrics:
    """How the metrics in the clients' replies become those of a job, which has one name for each.

    Attributes:
        keys: by kind, the metrics that the client's source writes into its replies.
        possible: by kind, those that it may also write.
        means: by kind and by the job's name, a reply's key and a factor.
        own_names: by the job's name, what the strategy's function calls that mean.
        prefix: what the job's name for any other metric of training starts with.
        loss_name: the job's name for the loss that the older API returns apart from the metrics.
        inexact: for each kind whose function computes something else than weighted means, those results' names.
        failing: those of the kinds whose function fails on invented replies.
    """

    keys: Mapping[str, set[str]]
    possible: Mapping[str, set[str]]
    prefix: str = ""
    loss_name: str | None = None
    means: dict[str, Means] = field(default_factory=lambda: {"train": {}, "evaluate": {}})
    own_names: dict[str, str] = field(default_factory=dict)
    inexact: dict[str, list[str]] = field(default_factory=dict)
    failing: set[str] = field(default_factory=set)

    def probe(self, kind: str, option: str, aggregate: Aggregate) -> Means:
        """Calls a function for metrics with invented replies, and returns the weighted means among its results.

        Args:
            option: the strategy's name for the function.
            aggregate: takes the number of examples and the metrics of each reply.
        """
        advice = "Secure aggregation reveals only the mean of each metric, weighted by the number of examples."
        try:
            found = try_apart(lambda: _means_in(aggregate, self.keys[kind], self.possible[kind]))
        except DryRunError as error:
            _log.warning("%s is not called, because it fails on synthetic replies with %s. %s", option, error, advice)
            self.inexact[kind] = []
            self.failing.add(kind)
            return {}

        if others := [name for name, mean in found.items() if mean is None]:
            _log.warning("%s is not called, and the results lack its %s. %s", option, ", ".join(others), advice)
            self.inexact[kind] = others
        return {name: mean for name, mean in found.items() if mean is not None}

    def add_keys(self, kind: str, keys: Iterable[str]) -> None:
        """Has the job sum these keys of a reply too, because the strategy reads them."""
        for key in sorted({*keys} - {key for key, _ in self.means[kind].values()}):
            prefix = TRAIN_PREFIX if kind == "train" else "eval_"
            name = prefix + key.removeprefix(prefix) if kind == "train" and self.prefix else key
            while name in self._list_taken():
                name = prefix + name
            self.means[kind][name] = key, 1

    def rename(self, kind: str, metrics: Mapping[str, Any]) -> dict[str, Any]:
        """Returns one reply's terms of the means, and its other metrics, which a job may name too."""
        means, prefix, taken = self.means[kind], self.prefix if kind == "train" else "", self._list_taken()
        used = {key for key, _ in means.values()}
        others = {prefix + key.removeprefix(prefix): value for key, value in metrics.items() if key not in used}
        terms = {name: _plain(metrics[key], factor) for name, (key, factor) in means.items() if key in metrics}
        return {name: _plain(value) for name, value in others.items() if name not in taken} | terms

    def restore_keys(self, kind: str, means: Mapping[str, float]) -> dict[str, float]:
        """Returns the job's means under the keys of a reply."""
        keys = {name: self.means[kind].get(name, (name, 1)) for name in means if name != self.loss_name}
        return {key: means[name] / factor for name, (key, factor) in keys.items()}

    def read_loss(self, kind: str, means: Mapping[str, float], metrics: MeanMetrics) -> float:
        metrics.has_gaps |= kind == "evaluate" and self.loss_name is not None and self.loss_name not in means
        return means.get(self.loss_name or "", math.nan)

    def compute_outputs(self, kind: str, metrics: Mapping[str, float]) -> dict[str, float]:
        """Returns the weighted means among the results of the strategy's function, given a reply with all means."""
        means = [(name, *mean) for name, mean in self.means[kind].items() if name in self.own_names]
        return {self.own_names[name]: factor * metrics[key] for name, key, factor in means if key in metrics}

    def _list_taken(self) -> set[str | None]:
        return {self.loss_name, *self.means["train"], *self.means["evaluate"]}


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

    def invent(weight: int, scale: float) -> tuple[int, InventedMetrics]:
        return weight, InventedMetrics(weight, lambda _: scale, keys, possible)

    replies = list(map(invent, _WEIGHTS, scales))
    found = dict(aggregate(list(replies)))

    def is_mean(value: object, key: str, factor: float) -> bool:
        mean = sum(weight * reply[key] for weight, reply in replies) / sum(_WEIGHTS)
        forms = [mean, *(round(mean, digits) for digits in _ROUNDED_DIGITS)]
        return isinstance(value, numbers.Real) and any(math.isclose(value, factor * one, rel_tol=1e-6) for one in forms)

    means = list(itertools.product({key for _, reply in replies for key in reply}, _FACTORS))
    return {name: {mean for mean in means if is_mean(value, *mean)} for name, value in found.items()}


def log_evaluation(server_round: int, metrics: Mapping[str, Any]) -> None:
    """Adds the numbers that `evaluate_fn` returned to this organization's own curves."""
    for name, value in metrics.items():
        if isinstance(value, numbers.Real):
            log_scalar(f"evaluate_fn/{name}", float(value), server_round)


class MeanMetrics(dict[str, float]):
    """The means in a reply. One that the job does not sum reads as NaN, and sets `has_gaps`."""

    has_gaps = False

    def __missing__(self, key: str) -> float:
        self.has_gaps = True
        return math.nan


class GuardedResults(dict[str, Any]):
    """A function's results in a trial, which refuse a strategy that uses one that a job will lack.

    It would otherwise fail during the job, or take a default for the result and choose its best model by that.

    Args:
        option: the strategy's name for the function.
        lacking: the names of those results, or None if they are unknown and a job has none.
    """

    def __init__(self, results: Mapping[str, Any], option: str, lacking: Collection[str] | None):
        super().__init__(results)
        self._option, self._lacking = option, lacking

    def _require_available(self, key: object) -> None:
        if self._lacking is None or key in self._lacking:
            raise unsupported(
                f"A strategy that uses {'the results' if key is None else key} from {self._option}",
                "Secure aggregation reveals only the mean of each metric. The clients must report single numbers, "
                "and the function must return their means, weighted by the number of examples.",
            )

    def __getitem__(self, key: str) -> Any:
        self._require_available(key)
        return super().__getitem__(key)

    def __contains__(self, key: object) -> bool:
        self._require_available(key)
        return super().__contains__(key)

    def get(self, key: str, default: Any = None) -> Any:
        self._require_available(key)
        return super().get(key, default)

    def items(self) -> Any:
        self._require_available(None)
        return super().items()


class InventedMetrics(dict[str, float]):
    """One reply's metrics. It has every key that is read, but admits only to the `possible` ones.

    Args:
        find_scale: returns the bound of a key's value.
        read: gains each key that is read.
    """

    def __init__(
        self,
        seed: int,
        find_scale: Callable[[str], float],
        keys: Iterable[str],
        possible: Collection[str],
        read: set[str] | None = None,
    ):
        self._seed, self._find_scale, self._possible = seed, find_scale, possible
        self._read = set() if read is None else read
        for key in sorted(keys):
            self.__missing__(key)

    def __getitem__(self, key: str) -> float:
        self._read.add(key)
        return super().__getitem__(key)

    def items(self) -> Any:
        self._read.update(self)
        return super().items()

    def __missing__(self, key: str) -> float:
        self[key] = self._find_scale(key) * random.Random(f"{self._seed} {key}").uniform(0.05, 0.95)
        return super().__getitem__(key)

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
