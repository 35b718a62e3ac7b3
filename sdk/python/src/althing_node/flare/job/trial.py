"""Judges server code by what it does with invented results. The functions here change its state and may write files."""

from __future__ import annotations

import zlib
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

import numpy

from ...server_memory import Memory, Outline, split_value
from ..fl_model import FLMetaKey, FLModel
from ..refusal import unsupported
from ..tensors import Vector
from .server import Server

_TRIED_ROUNDS = 3
# With 21 results, trimming 5% at each end removes one. Fewer copies of a large model fit in memory.
_SITES, _SITES_IF_LARGE, _LARGE_PARAMETERS = 21, 5, 2**22
# One site lies this far out, so that clipping and screening show.
_OUTLIER = 64
# Relative to the largest change of the model, and to its values.
_STEP_TOLERANCE, _MODEL_TOLERANCE = 1e-3, 1e-6
# FLARE's own, which do not reach the script here.
_BOOKKEEPING = {"nr_aggregated", "client_name", FLMetaKey.SITE_NAME, FLMetaKey.CURRENT_ROUND}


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


@dataclass(frozen=True)
class _Outcome:
    """What a step leaves to the next round."""

    model: Vector
    memory: Vector
    meta: Vector

    def matches(self, other: _Outcome, start: Vector) -> bool:
        pairs = [(self.model, other.model, start), (self.memory, other.memory, 0), (self.meta, other.meta, 0)]
        return all(_are_close(*pair) for pair in pairs)


def _are_close(one: Vector, other: Vector, start: Any) -> bool:
    if one.shape != other.shape:
        return False
    tolerance = _STEP_TOLERANCE * numpy.abs(one - start).max(initial=0)
    return bool(numpy.allclose(one, other, _MODEL_TOLERANCE, tolerance))


def read_meta(model: FLModel | None) -> dict[str, Any]:
    """Returns what the server code adds to a task for the script."""
    return {key: one for key, one in (model.meta if model else {}).items() if key not in _BOOKKEEPING}


@dataclass(frozen=True)
class Trial:
    server: Server
    rounds: int
    metrics: Sequence[str]

    def find_memory(self) -> Memory:
        """Returns the attributes with which a new run continues as the old one would have.

        Raises:
            AlthingError: `trainer.flare_unsupported` if there are none.
        """
        server, parameters = self.server, self.server.layout.initial
        rounds = max(self.rounds, _TRIED_ROUNDS + 1)
        server.restore_attributes(server.first_attributes)
        server.begin(0, rounds, parameters, None)
        states = [_read_state(server)]
        for round in range(1, _TRIED_ROUNDS):
            parameters = self._step(parameters, is_mean=True).model
            if server.sent is None:
                server.begin(round, rounds, parameters, None)
            states.append(_read_state(server))
        continued = self._step(parameters, is_mean=True)

        first, *_, earlier, last = states
        # A list that grows with each round is a record, which the check below shows to be unneeded.
        changed = {
            key: outline
            for key, (outline, values) in last.items()
            if key in earlier and outline.shapes == earlier[key][0].shapes
            if key not in first or not numpy.array_equal(values, first[key][1])
        }
        for candidate in (Memory({}), Memory(changed)):
            server.restore_attributes(server.first_attributes)
            server.memory = candidate
            server.begin(_TRIED_ROUNDS - 1, rounds, parameters, _join([last[key][1] for key in candidate.outlines]))
            resumed = self._step(parameters, is_mean=True)
            if continued.matches(_Outcome(resumed.model, continued.memory, resumed.meta), parameters):
                return candidate
        raise unsupported(
            f"{server.name}, whose step a restarted process could not repeat,",
            "It must use no random numbers, begin at start_round, and keep its state in attributes.",
        )

    def require_mean_only(self, round: int, parameters: Vector, memory: Vector | None) -> _Outcome:
        """Compares a round's step from several results with that from one result that holds their weighted mean.

        Raises:
            AlthingError: `trainer.flare_unsupported` if they differ.
        """
        server, outcomes = self.server, []
        attributes = server.copy_attributes()
        for is_mean in (False, True):
            server.restore_attributes(attributes)
            server.sites = [f"site-{number + 1}" for number in range(1 if is_mean else self._count_sites())]
            server.begin(round, self.rounds, parameters, memory)
            outcomes.append(self._step(parameters, is_mean))
        if not outcomes[0].matches(outcomes[1], parameters):
            raise unsupported(
                f"{server.name}, which needs individual updates in round {round},",
                "It gives another model from several results than from their mean, weighted by their steps. "
                "Only that mean is known here.",
            )
        return outcomes[1]

    def _count_sites(self) -> int:
        return _SITES if len(self.server.layout.initial) <= _LARGE_PARAMETERS else _SITES_IF_LARGE

    def _step(self, parameters: Vector, is_mean: bool) -> _Outcome:
        server, count = self.server, self._count_sites()
        generator = numpy.random.default_rng(server.round)
        weights = generator.permutation(count) + 1.0
        # Far from zero, where a rounding error would flip the step of an optimizer such as Adam.
        mean = generator.random(len(parameters), numpy.float32) - 0.5
        mean += numpy.sign(mean)
        offsets = numpy.array([_OUTLIER, *generator.uniform(-1, 1, count - 1)])
        offsets -= weights @ offsets / weights.sum()
        values = generator.uniform(0.1, 0.5, (count, len(self.metrics)))

        if is_mean:
            metrics = dict(zip(self.metrics, (weights @ values / weights.sum()).tolist(), strict=True))
            meta = {FLMetaKey.NUM_STEPS_CURRENT_ROUND: float(weights.sum())}
            results = [server.build_result(server.sites[0], parameters, mean, meta, metrics or None)]
        else:
            direction = generator.random(len(parameters), numpy.float32) - 0.5
            updates = (mean + offset * direction for offset in offsets.tolist())
            results = [
                server.build_result(
                    site,
                    parameters,
                    update,
                    _AnyKeys({FLMetaKey.NUM_STEPS_CURRENT_ROUND: weight}),
                    _AnyKeys(zip(self.metrics, own.tolist(), strict=True)),
                )
                for site, update, weight, own in zip(server.sites, updates, weights.tolist(), values, strict=True)
            ]
        model = server.step(parameters, results)
        _, meta_values = split_value(read_meta(server.sent)) or (None, [])
        return _Outcome(model, server.read_memory(), _join(meta_values))


def _read_state(server: Server) -> dict[str, tuple[Outline, Vector]]:
    parts = {key: split_value(value) for key, value in server.read_attributes().items()}
    return {key: (split[0], _join(split[1])) for key, split in parts.items() if split is not None}


def _join(arrays: Sequence[Any]) -> Vector:
    return numpy.concatenate([numpy.zeros(0), *map(numpy.ravel, arrays)], dtype=numpy.float32)
