"""Answers the node's requests for a server step, which every participant takes on the secure mean."""

from __future__ import annotations

import math
from collections.abc import Callable
from dataclasses import replace
from typing import Any, TypeVar

import numpy

from ...answers import Arrays, Facts
from ...dry_run import DryRunError, try_apart
from ...server_memory import Memory
from ..fl_model import FLMetaKey
from ..refusal import unsupported
from ..tensors import Vector
from .trial import Trial

T = TypeVar("T")


class ServerSteps:
    """The project's own code is tried when the process starts, and again before each step, in case it changes its rule.

    Args:
        checks_start: whether the first model is the job's, which the controller must then send as it is.

    Raises:
        AlthingError: `trainer.flare_unsupported` if the code fails its trial.
    """

    def __init__(self, trial: Trial, checks_start: bool):
        self._trial, self._server = trial, trial.server
        self._job: str | None = None
        self.meta_keys, self._server.memory = self._try(lambda: self._examine(checks_start))
        self.memory_length = self._server.memory.size

    def prepare(self, facts: Facts, parameters: Vector, arrays: Arrays) -> dict[str, Any] | None:
        """Brings the controller to a request's round. Returns the `meta` that it sends, or None if it has ended."""
        server, round = self._server, facts["config"]["server-round"] - 1
        if (self._job, server.round) != (facts["job"], round):
            # The first round has no memory that would undo an earlier attempt.
            if self._job != facts["job"] or round == 0:
                server.restore_attributes(server.first_attributes)
            self._job = facts["job"]
            server.begin(round, facts["rounds"], parameters, _read_memory(arrays))
        return None if server.sent is None else server.read_meta()

    def take(self, facts: Facts, parameters: Vector, arrays: Arrays) -> Arrays:
        """Returns the next model and the code's memory."""
        server, last = self._server, facts["log"][-1]
        self.prepare(facts, parameters, arrays)
        if server.is_own:
            trial, round = replace(self._trial, rounds=facts["rounds"]), facts["config"]["server-round"] - 1
            self._try(lambda: len(trial.require_mean_only(round, parameters, _read_memory(arrays), is_thorough=False)))

        meta = {FLMetaKey.NUM_STEPS_CURRENT_ROUND: last["weight"] or 1}
        metrics = {one["name"]: one.get("value", math.nan) for one in last["means"]}
        result = server.build_result(server.sites[0], parameters, arrays["update"], meta, metrics or None)
        return {"values": server.step(parameters, [result]), "memory": server.read_memory().view(numpy.uint32)}

    def _examine(self, checks_start: bool) -> tuple[list[str], Memory]:
        trial, server, parameters, memory = self._trial, self._server, self._server.layout.initial, None
        server.begin(0, trial.rounds, parameters, None)
        keys = set(server.read_meta())
        if checks_start and server.sent and not numpy.array_equal(server.read_model(server.sent), parameters):
            raise unsupported(f"{server.name}, which changes the first model,", "Do that where the job builds it.")
        if not server.is_own:
            return sorted(keys), trial.find_memory()

        # First, because a median would also fail to repeat for a less useful reason.
        trial.require_mean_only(0, parameters, None, is_thorough=True)
        trial.require_last_model()
        server.memory = trial.find_memory()
        server.restore_attributes(server.first_attributes)
        for round in sorted({0, min(1, trial.rounds - 1), trial.rounds - 1}):
            parameters = trial.require_mean_only(round, parameters, memory, is_thorough=round > 0)
            memory = None if server.sent is None else server.read_memory()
            keys |= server.read_meta().keys()
        return sorted(keys), server.memory

    def _try(self, work: Callable[[], T]) -> T:
        """Keeps what the project's code logs and saves during `work` from its real records."""
        if not self._server.is_own:
            return work()
        try:
            return try_apart(work)
        except DryRunError as error:
            advice = (
                "It must work with a single result that contains the mean params, the mean metrics and the total "
                "number of steps."
            )
            raise unsupported(f"{self._server.name}, which fails on synthetic results with {error},", advice) from error


def _read_memory(arrays: Arrays) -> Vector | None:
    memory = arrays.get("memory")
    return None if memory is None or memory.size == 0 else memory.view(numpy.float32)
