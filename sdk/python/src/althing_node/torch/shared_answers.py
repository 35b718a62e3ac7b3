"""Divides the node's requests among ranks. One rank, the leader, is attached to the node.

A record or person belongs to one rank, and is clipped there as a whole. The ranks' sums are added in double precision and
rounded once, so the sensitivity is that of one process. There is no answer without every rank's sum.

The digest decides the rank. If the index did, one more record would move all later ones to other ranks, and any difference
between the ranks' code or arithmetic would count once for each of them.
"""

from __future__ import annotations

import contextlib
import functools
import warnings
from typing import Sequence

import numpy
from torch import nn

from ..answers import Answers, Arrays, Facts, is_protected
from ..interruption import Interrupted, Interruption
from ..isolation import FailedElsewhere, describe
from ..packed_digests import words_of
from ..persons import Persons
from .ranks import Ranks
from .replica import Replica
from .shared_buffers import share_buffers


class SharedAnswers(Answers):
    """The leader calls `answer` for each request and then `dismiss`. The other ranks call `follow`."""

    def __init__(self, trained: Replica, module: nn.Module, held: Sequence[bytes] | Persons, ranks: Ranks, leader: int):
        persons, digests = (held, held.digests) if isinstance(held, Persons) else (None, held)
        super().__init__(trained, persons)
        trained.rounds_sums = False
        self._module, self._ranks, self._leader = module, ranks, leader
        self._is_own = words_of(digests).reshape(len(digests), -1)[:, 0] % ranks.count == ranks.own
        self._mixes_records = trained.unclipped is not None
        if self._mixes_records:
            warnings.warn(f"Rank {leader} computes alone, because dividing a batch could change this model's results.", stacklevel=3)
        # Without record-level privacy, training may change buffers, such as running means. The leader's count.
        self._buffers_may_differ = False
        # On the leader, that of the open request.
        self._interruption = Interruption()

    def answer_until(self, interruption: Interruption, facts: Facts, arrays: Arrays) -> tuple[Facts, Arrays]:
        """As `answer`. Ranks are interrupted only while they compute, so that their exchanges stay in step."""
        self._interruption = interruption
        return self.answer(facts, arrays)

    def require_ready(self) -> None:
        self._ranks.require_all()

    def follow(self) -> None:
        while True:
            with self._ranks.together():
                request = self._ranks.broadcast(None, self._leader)
                if request is None:
                    return
                facts, size, count, self._buffers_may_differ = request
                arrays, records = {"parameters": numpy.empty(size, numpy.float32)}, numpy.empty(count, numpy.int64)
                self._take_from_leader(arrays["parameters"], records)
                self._ranks.interruption = Interruption()
            with contextlib.suppress(Interrupted):
                self._compute_share(facts, arrays, records)
            self._failed.clear()

    def dismiss(self) -> None:
        with self._ranks.together():
            self._ranks.broadcast(None, self._leader)

    def _compute(self, facts: Facts, arrays: Arrays, records: numpy.ndarray) -> tuple[Facts, Arrays]:
        changes_buffers = facts["kind"] in ("gradientSum", "update") and not is_protected(facts)
        returns_buffers = facts["kind"] == "gradientSum" and len(arrays["parameters"]) > self._size
        # Neither local epochs, buffers nor batches whose records mix are a sum over records.
        if facts["kind"] == "update" or returns_buffers or (self._mixes_records and facts["kind"] != "finished"):
            self._buffers_may_differ |= changes_buffers
            return self._interruption.run(functools.partial(super()._compute, facts, arrays, records))
        arrays["parameters"] = numpy.require(arrays["parameters"], numpy.float32, ["C", "W"])
        with self._ranks.together():
            self._ranks.broadcast((facts, len(arrays["parameters"]), len(records), self._buffers_may_differ), self._leader)
            self._take_from_leader(arrays["parameters"], records)
            self._ranks.interruption = self._interruption
        self._buffers_may_differ = changes_buffers
        return self._compute_share(facts, arrays, records)

    def _compute_share(self, facts: Facts, arrays: Arrays, records: numpy.ndarray) -> tuple[Facts, Arrays]:
        """Computes this rank's records. On the leader, returns the answer for all records."""
        ranks = self._ranks
        try:
            said, sums = ranks.interruption.run(functools.partial(super()._compute, facts, arrays, records[self._is_own[records]]))
        except Interrupted:
            said, sums = None, {}
        error = self._failed.first_error
        with ranks.together():
            shares = ranks.gather((said, list(self._failed.indices), None if error is None else describe(error)))
            is_whole = all(share is not None for share, _, _ in shares)
            for values in sums.values() if is_whole else ():
                ranks.add_up(values, self._leader)
        if said is None or not is_whole:
            raise Interrupted
        for rank, (_, indices, cause) in enumerate(shares):
            for index in indices:
                self._failed.add(index, FailedElsewhere(f"{cause} on rank {rank}"))
        return {name: sum(share[name] for share, _, _ in shares) for name in said}, sums

    def _take_from_leader(self, parameters: numpy.ndarray, records: numpy.ndarray) -> None:
        self._ranks.fill(parameters, self._leader)
        self._ranks.fill(records, self._leader)
        if self._buffers_may_differ:
            share_buffers(self._module, self._ranks, self._leader)
