"""Divides the node's requests among ranks. One rank, the leader, is attached to the node.

A record or person belongs to one rank, by its index alone, and is clipped there as a whole. The ranks' sums are added in
double precision and rounded once, so the sensitivity is that of one process. There is no answer without every rank's sum.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy
from torch import Tensor, nn

from ..answers import Answers, Arrays, Facts, is_protected
from ..isolation import FailedElsewhere, describe
from ..persons import Persons
from .ranks import Ranks

if TYPE_CHECKING:
    from .training import TorchModel


class SharedAnswers(Answers):
    """The leader calls `answer` for each request and then `dismiss`. The other ranks call `follow`."""

    def __init__(self, trained: TorchModel, module: nn.Module, persons: Persons | None, ranks: Ranks, leader: int):
        super().__init__(trained, persons)
        trained.rounds_sums = False
        self._module, self._ranks, self._leader = module, ranks, leader
        # Without record-level privacy, training may change buffers, such as running means. The leader's count.
        self._buffers_may_differ = False

    def require_ready(self) -> None:
        self._ranks.require_all()

    def follow(self) -> None:
        while True:
            with self._ranks.together():
                request = self._ranks.broadcast(None, self._leader)
                if request is None:
                    return
                arrays = {"parameters": numpy.empty(self._size, numpy.float32)}
                self._ranks.fill(arrays["parameters"], self._leader)
            facts, records, buffers = request
            self._set_buffers(buffers)
            self._compute_share(facts, arrays, records)
            self._failed.clear()

    def dismiss(self) -> None:
        with self._ranks.together():
            self._ranks.broadcast(None, self._leader)

    def _compute(self, facts: Facts, arrays: Arrays, records: numpy.ndarray) -> tuple[Facts, Arrays]:
        changes_buffers = facts["kind"] in ("gradientSum", "update") and not is_protected(facts)
        # Local epochs are no sum over records.
        if facts["kind"] == "update":
            self._buffers_may_differ |= changes_buffers
            return super()._compute(facts, arrays, records)
        buffers = {name: one.detach().cpu() for name, one in self._module.named_buffers() if self._buffers_may_differ}
        self._buffers_may_differ = changes_buffers
        arrays["parameters"] = numpy.require(arrays["parameters"], numpy.float32, ["C", "W"])
        with self._ranks.together():
            self._ranks.broadcast((facts, records, buffers), self._leader)
            self._ranks.fill(arrays["parameters"], self._leader)
        return self._compute_share(facts, arrays, records)

    def _compute_share(self, facts: Facts, arrays: Arrays, records: numpy.ndarray) -> tuple[Facts, Arrays]:
        """Computes this rank's records. On the leader, returns the answer for all records."""
        ranks = self._ranks
        said, sums = super()._compute(facts, arrays, records[records % ranks.count == ranks.own])
        error = self._failed.first_error
        with ranks.together():
            shares = ranks.gather((said, self._failed.indices, None if error is None else describe(error)))
            for values in sums.values():
                ranks.add_up(values, self._leader)
        for rank, (_, indices, cause) in enumerate(shares):
            for index in indices:
                self._failed.add(index, FailedElsewhere(f"{cause} on rank {rank}"))
        return {name: sum(share[name] for share, _, _ in shares) for name in said}, sums

    def _set_buffers(self, buffers: dict[str, Tensor]) -> None:
        for name, one in self._module.named_buffers():
            if name in buffers:
                one.data = buffers[name].to(one.device)
