"""What the adapters of Flower and FLARE share. Their apps load their own records, and report their own metrics."""

from __future__ import annotations

import ast
import hashlib
import logging
import math
import random
import re
import sys
from collections.abc import Callable, Iterable, Mapping
from pathlib import Path
from typing import Any

import numpy

from .answers import Arrays, Facts

# As in the node's namedMetrics.ts.
METRIC_NAME = re.compile(r"[A-Za-z][\w./-]{0,26}", re.ASCII)
MAX_METRICS = 16
# Without noise, wide bounds cost no precision.
METRIC_BOUND = 1e12

_log = logging.getLogger("althing_node")


def metrics_section(names: Iterable[str]) -> dict[str, list[float]]:
    """Returns `training.metrics` for the first of these names that a job can hold."""
    return {name: [-METRIC_BOUND, METRIC_BOUND] for name in sorted(filter(METRIC_NAME.fullmatch, names))[:MAX_METRICS]}


def parse_own_sources(folder: Path, files: Iterable[str | Path]) -> list[ast.Module]:
    """Parses those of the files that are Python source of the app in `folder`, and not of an installed package."""
    root = folder.resolve()
    return [
        ast.parse(path.read_bytes())
        for path in dict.fromkeys(Path(file).resolve() for file in files)
        if path.suffix == ".py"
        and path.is_relative_to(root)
        and "site-packages" not in path.relative_to(root).parts
        and path.is_file()
    ]


def seed_from_system() -> None:
    """Seeds the global generators of `random`, NumPy and PyTorch as in a new process."""
    random.seed()
    numpy.random.seed()
    if "torch" in sys.modules:
        sys.modules["torch"].seed()


class LastRound:
    """Keeps the answer to the last request to train.

    The node asks again if it has restarted or the round starts over. An app that trained again would count one pass
    too many in its schedule and its privacy accountant.
    """

    def __init__(self) -> None:
        self._kept: tuple[object, tuple[Facts, Arrays]] | None = None

    def train_once(
        self, facts: Facts, parameters: numpy.ndarray[Any, Any], train: Callable[[], tuple[Facts, Arrays]]
    ) -> tuple[Facts, Arrays]:
        """Returns `train()`, or its earlier result for the same job, round and model."""
        model = hashlib.sha256(numpy.ascontiguousarray(parameters).data).digest()
        request = facts["job"], facts["config"]["server-round"], model
        if self._kept is None or self._kept[0] != request:
            # The update is as large as the model, so the old one is freed first.
            self._kept = None
            self._kept = request, train()
        return self._kept[1]


class MetricFilter:
    """Passes on the metrics that a job names, and tells the operator once about each other one."""

    def __init__(self) -> None:
        self._warned: set[str] = set()

    def select(self, metrics: Mapping[str, Any], named: list[dict[str, Any]]) -> Facts:
        """Returns the facts of an answer for an app's `metrics`. `named` is the request's list of them."""
        bounds = {one["name"]: (one["low"], one["high"]) for one in named}
        said = {}
        for name, value in metrics.items():
            if name not in bounds:
                self._warn_once(
                    f"The metric {name} is not shared, because the job's training.metrics does not list it."
                )
            elif isinstance(value, float) and not math.isfinite(value) and bounds[name][1] > METRIC_BOUND:
                # JSON has no NaN. In a job that clamps nothing, the node reads the bound as "not finite".
                said[f"metric:{name}"] = bounds[name][1]
            elif not isinstance(value, (int, float)) or not math.isfinite(value):
                self._warn_once(f"The metric {name} is left out whenever it is not a single finite number.")
            else:
                said[f"metric:{name}"] = float(value)
                if not bounds[name][0] <= value <= bounds[name][1]:
                    self._warn_once(f"The metric {name} is clamped to its bounds in the job's training.metrics.")
        return said

    def _warn_once(self, text: str) -> None:
        if text not in self._warned:
            self._warned.add(text)
            _log.warning(text)
