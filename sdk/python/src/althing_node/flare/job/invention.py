"""Invents the results of several sites, and the one result that holds their weighted mean."""

from __future__ import annotations

import zlib
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from typing import Any

import numpy

from ..fl_model import FLMetaKey, FLModel
from ..tensors import Vector
from .server import Server

_OUTLIER_FACTOR = 64
_MIN_SIZE, _MAX_SIZE = 1e-10, 1e2


def _invent_outlier(mean: Vector, parameters: Vector, weights: Any) -> Iterator[Any]:
    """The first site lies far out, which shows a median and any screening."""
    generator = numpy.random.default_rng(0)
    offsets = numpy.array([_OUTLIER_FACTOR, *generator.uniform(-1, 1, len(weights) - 1)])
    offsets -= numpy.average(offsets, weights=weights)
    direction = generator.random(len(mean), numpy.float32) - 0.5
    return (mean + offset * direction for offset in offsets.tolist())


def _invent_sparse(mean: Vector, parameters: Vector, weights: Any) -> Iterator[Any]:
    """The first site leaves half of the values as they were and prunes the others, which shows a masked mean."""
    first, share = -parameters, float(weights[0] / weights.sum())
    first[::2] = 0
    yield first
    yield from _invent_outlier((mean - share * first) / (1 - share), parameters, weights[1:])


def _invent_sizes(mean: Vector, parameters: Vector, weights: Any) -> Iterator[Any]:
    """The updates span many orders of magnitude, so a bound on their norm lies between two of them."""
    sizes = numpy.geomspace(_MIN_SIZE, _MAX_SIZE, len(weights))
    return (size * mean for size in (sizes / numpy.average(sizes, weights=weights)).tolist())


@dataclass(frozen=True)
class Scenario:
    """Invented sites.

    Attributes:
        invent_updates: takes the mean update, the model and the sites' weights.
        steps: the sites' weights lie evenly between these two, on a logarithmic scale.
        metrics: likewise, for each metric.
        scale: about the size of each value in the mean update.
    """

    invent_updates: Callable[[Vector, Vector, Any], Iterator[Any]]
    steps: tuple[float, float]
    metrics: tuple[float, float]
    scale: float = 1

    def invent_results(
        self, server: Server, parameters: Vector, names: Sequence[str], count: int, is_mean: bool
    ) -> list[FLModel]:
        """Returns the results of `count` sites for the server's round, or one with their mean."""
        generator = numpy.random.default_rng(server.round)
        weights = numpy.geomspace(*self.steps, count).round()
        # Far from zero, where a rounding error would flip the step of an optimizer such as Adam.
        mean: Any = generator.random(len(parameters), numpy.float32) - 0.5
        mean = self.scale * (mean + numpy.sign(mean))
        columns = {name: generator.permutation(numpy.geomspace(*self.metrics, count)) for name in names}

        if is_mean:
            metrics = {name: float(numpy.average(one, weights=weights)) for name, one in columns.items()}
            meta = {FLMetaKey.NUM_STEPS_CURRENT_ROUND: float(weights.sum())}
            return [server.build_result(server.sites[0], parameters, mean, meta, metrics or None)]
        return [
            server.build_result(
                server.sites[place],
                parameters,
                update,
                _AnyKeys({FLMetaKey.NUM_STEPS_CURRENT_ROUND: float(weights[place])}),
                _AnyKeys({name: float(one[place]) for name, one in columns.items()}),
            )
            for place, update in enumerate(self.invent_updates(mean, parameters, weights))
        ]


USUAL = Scenario(_invent_outlier, (1, 100), (0.1, 0.5))
SPARSE = Scenario(_invent_sparse, (1e4, 10), (0.01, 0.99), 0.1)
# Code may fail on these values, as it would on such real ones.
EXTREME = Scenario(_invent_sizes, (1e7, 1e4), (1e-4, 1e4), 1e3)


class _AnyKeys(dict[str, Any]):
    """Has another value at each site for any key, in case the code weights or selects the results by one."""

    def __missing__(self, key: str) -> float:
        return 1 + zlib.crc32(f"{key} {id(self)}".encode()) % 97

    def __contains__(self, key: object) -> bool:
        return True

    def get(self, key: str, default: Any = None) -> Any:
        return self[key]

    def copy(self) -> _AnyKeys:
        return _AnyKeys(self)
