"""Invents replies with a given weighted mean, and compares the models that a strategy makes of them."""

from __future__ import annotations

import zlib
from dataclasses import dataclass

import numpy

from .arrays import Named

# Some values of each array of a model, as float64.
Sample = list[numpy.ndarray]

_SAMPLED_VALUES = 64
# The clients' deviations repeat after this many values. It is prime, so that no row of a matrix equals the next.
_PATTERN_LENGTH = 257
# A large model's replies share their arrays, so that all together have about this many values.
_MAX_DISTINCT_VALUES = 2**26
_MIN_DISTINCT = 3
_ROUNDING = float(numpy.finfo(numpy.float32).eps)
# A strategy may round or prune the mean, so that a few values flip. One that reads single updates changes nearly all.
_MAX_FLIPPED_SHARE = 0.2


@dataclass(frozen=True)
class Crowd:
    """Invented clients.

    Attributes:
        outlier: how many times farther from the mean the first client's update lies.
        is_sparse: whether the first client leaves many values as it got them, and sets as many to zero.
        metric_range: the largest ratio of two clients' values of a metric, without `metric_outlier`.
        metric_outlier: the factor on the first client's metrics.
    """

    weights: tuple[int, ...]
    outlier: float
    is_sparse: bool = False
    metric_range: float = 2
    metric_outlier: float = 1

    def spread(self, sent: Named, mean: Named, seed: int) -> list[Named]:
        """Returns each client's model. They disagree in the sign of the update, and their weighted mean is `mean`."""
        update = {name: one - widen(sent[name]) for name, one in mean.items()}
        size = sum(one.size for one in mean.values())
        distinct = min(len(self.weights), max(_MIN_DISTINCT, _MAX_DISTINCT_VALUES // size))
        places = [0, *(1 + at % (distinct - 1) for at in range(len(self.weights) - 1))]

        factors = 3 * numpy.random.default_rng(seed).normal(size=(distinct, _PATTERN_LENGTH))
        factors[0] *= self.outlier
        factors -= numpy.average(factors[places], 0, self.weights)
        models = [
            {name: _shift(one, update[name], numpy.roll(row, at)) for at, (name, one) in enumerate(mean.items())}
            for row in factors
        ]
        if self.is_sparse:
            shares = numpy.bincount(places, self.weights)
            _thin_out(models[0], models[-1], sent, float(shares[0] / shares[-1]), seed)
        return [models[place] for place in places]

    def spread_metric(self, key: str, seed: int) -> list[float]:
        """Returns each client's factor for a metric. Their weighted mean is 1.

        Each key has other factors, or a weight or filter from the ratio of two metrics would treat all clients alike.
        """
        random = numpy.random.default_rng([seed, zlib.crc32(key.encode())])
        factors = self.metric_range ** random.random(len(self.weights))
        factors[0] *= self.metric_outlier
        return [float(one) for one in factors / numpy.average(factors, weights=self.weights)]


def widen(array: numpy.ndarray) -> numpy.ndarray:
    """Returns an array in a type that can hold a mean: float32, or else float64."""
    return array.astype(numpy.float32 if array.dtype.kind == "f" and array.itemsize <= 4 else numpy.float64, copy=False)


def invent_update(sent: Named, initial: Named, scale: float, seed: int) -> Named:
    """Returns a mean update that is far from zero in every value, so that rounding does not decide an adaptive step."""
    random, update = numpy.random.default_rng(seed), {}
    for name, one in sent.items():
        pattern = random.uniform(0.5, 1.5, _PATTERN_LENGTH) * random.choice([-1, 1], _PATTERN_LENGTH)
        size = scale * numpy.maximum(1, abs(widen(initial[name]))) + 0.01 * abs(widen(one))
        update[name] = _shift(numpy.zeros_like(widen(one)), size, pattern)
    return update


def add(model: Named, update: Named) -> Named:
    return {name: numpy.asarray(widen(one) + update[name], widen(one).dtype) for name, one in model.items()}


def take_sample(model: Named) -> Sample:
    return [one.ravel()[:: 1 + one.size // _SAMPLED_VALUES].astype(numpy.float64) for one in model.values()]


def subtract(first: Sample, second: Sample) -> Sample:
    return [one - other for one, other in zip(first, second, strict=True)]


def steps_differ(first: Sample, second: Sample, model: Sample, tolerance: float, moved: Sample | None = None) -> bool:
    """Returns whether two steps differ in any array by more than a share of their size and the model's rounding.

    Args:
        moved: the mean update. Values that it has barely changed are left out, because rounding decides their step.
    """
    for place, (one, other, values) in enumerate(zip(first, second, model, strict=True)):
        counted = numpy.ones(len(one), bool) if moved is None else abs(moved[place]) > 1e3 * _ROUNDING * abs(values)
        if not counted.any():
            continue
        size = numpy.median(numpy.maximum(abs(one), abs(other))[counted])
        limit = tolerance * numpy.maximum(size, abs(one)) + 16 * _ROUNDING * (abs(values) + abs(one))
        is_close = numpy.isclose(one, other, 0, numpy.nan_to_num(limit), equal_nan=True)
        if numpy.mean(~is_close[counted]) > _MAX_FLIPPED_SHARE:
            return True
    return False


def equal_but_for_rounding(first: Named, second: Named, before: Named | None = None) -> bool:
    """Compares all values. `before` is a model that the first may have been subtracted from and added to again."""
    if [(name, one.shape) for name, one in first.items()] != [(name, one.shape) for name, one in second.items()]:
        return False
    for name, one in second.items():
        size = abs(widen(one)) + (0 if before is None else abs(widen(before[name])))
        rounding = max(_ROUNDING, float(numpy.finfo(first[name].dtype).eps) if first[name].dtype.kind == "f" else 0)
        if not (abs(widen(first[name]) - widen(one)) <= 8 * rounding * size).all():
            return False
    return True


def _thin_out(model: Named, other: Named, sent: Named, weight_ratio: float, seed: int) -> None:
    """Resets two fifths of a model's values to those sent, and zeroes as many. `other` changes to keep their mean."""
    pattern = numpy.random.default_rng(seed).integers(5, size=_PATTERN_LENGTH, dtype=numpy.uint8)
    for name, one in model.items():
        fifths = numpy.resize(pattern, one.shape)
        model[name] = numpy.select([fifths < 2, fifths < 4], [widen(sent[name]), 0], one).astype(one.dtype)
        other[name] = numpy.asarray(other[name] + weight_ratio * (one - model[name]), one.dtype)


def _shift(array: numpy.ndarray, size: numpy.ndarray, pattern: numpy.ndarray) -> numpy.ndarray:
    repeated = numpy.resize(pattern.astype(array.dtype), array.shape)
    return numpy.asarray(array + size * repeated, array.dtype)
