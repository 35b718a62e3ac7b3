"""Evaluates a model for a job without noise, where no record's loss or metric needs a bound."""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable
from typing import Any

import numpy

from .isolation import FailedRecords
from .trainable import Model


class EvaluationSums(tuple[float, float]):
    """The sums of some records' losses and scores, as `Model.evaluate` returns them.

    The attribute `squares` has the sums of their squares, from which the node estimates the sampling error.
    """

    squares: tuple[float, float]

    @classmethod
    def add_up(cls, losses: numpy.ndarray, scores: numpy.ndarray) -> EvaluationSums:
        """Takes one loss and one score for each record or person."""
        with numpy.errstate(all="ignore"):
            sums = cls((float(losses.sum()), float(scores.sum())))
            sums.squares = (float(numpy.square(losses).sum()), float(numpy.square(scores).sum()))
        return sums


class MeasuredSums:
    """Tells a true sum of 0 from the 0 that a model may return for a loss or score that it never computes."""

    def __init__(self) -> None:
        self._was_nonzero: set[str] = set()

    def mark_zeros(self, facts: dict[str, Any]) -> dict[str, Any]:
        """Returns the facts of `sum_uncapped`, with `measured:KEY` for each sum that is 0 and once was not."""
        zeros = {key for key in ("lossSum", "correct") if facts[key] == 0}
        self._was_nonzero |= {"lossSum", "correct"} - zeros
        return facts | {f"measured:{key}": True for key in zeros & self._was_nonzero}


def sum_uncapped(
    model: Model, failed: FailedRecords, records: numpy.ndarray, bound: float, names: Iterable[str]
) -> dict[str, Any]:
    """Returns the facts of the answer. Records that fail are left out of the sums and of their counts.

    Args:
        bound: the node's stand-in for a sum that is not finite, which JSON cannot hold.
        names: the named metrics to measure.
    """
    parts = list(failed.bisect(records, lambda part: model.evaluate(part, math.inf)))
    sums = {
        "lossSum": sum(float(loss) for loss, _ in parts),
        "correct": sum(float(score or 0) for _, score in parts),
    }
    squares = [part.squares for part in parts if isinstance(part, EvaluationSums)]
    if len(squares) == len(parts):
        sums["lossSquares"] = sum(loss for loss, _ in squares)
        sums["correctSquares"] = sum(score for _, score in squares)
    counts = {"evaluated": len(records) - len(failed.indices)}

    metrics = getattr(model, "metrics", {})
    for name in names:
        values = _measure_each(metrics[name], failed, records)
        counts[f"count:{name}"] = len(values)
        sums[f"total:{name}"] = sum(values)
        sums[f"squares:{name}"] = sum(value * value for value in values)
    return counts | {key: value if math.isfinite(value) else bound for key, value in sums.items()}


def _measure_each(measure: Callable[[int], float], failed: FailedRecords, records: numpy.ndarray) -> list[float]:
    def measure_one(record: numpy.ndarray) -> float:
        return float(measure(int(record[0])))

    return [value for record in records[:, None] for value in failed.bisect(record, measure_one)]
