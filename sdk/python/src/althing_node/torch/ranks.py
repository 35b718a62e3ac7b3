"""The processes of one trainer, as `torchrun` or Ray Train starts them, and how they notice each other's failure.

Ranks may compute or wait for a job for days, so no timeout can bound that. Instead, every rank answers a roll call each
second, from a thread while it is busy. Data are exchanged only after a roll call in which no rank was busy.
They are JSON and raw numbers. PyTorch's collectives for objects use pickle, with which a peer could run code.
"""

from __future__ import annotations

import contextlib
import json
import threading
from datetime import timedelta
from typing import Any, Iterator

import numpy
import torch
from torch import distributed

from ..errors import AlthingError
from ..interruption import Interruption
from .rendezvous import Meeting

ROLL_CALL_SECONDS = 1
# A rank that is silent for this long is lost. It also bounds one transfer of the parameters.
SILENCE_SECONDS = 120
_READY, _BUSY, _FAILED = range(3)
# Added to the state of a rank whose work is to be interrupted.
_INTERRUPTED = 3


class Ranks:
    """A context that all ranks enter. If one raises or is lost, the others raise `trainer.rank_failed`.

    It has its own gloo group, whatever backend the script uses. `gather`, `broadcast`, `fill` and `add_up` must be called
    by all ranks, inside `together`. If one rank's `interruption` is requested, the next roll call requests everyone's. All
    ranks replace it at the same time, inside `together`.
    """

    def __init__(self, meeting: Meeting):
        self.own, self.count, self._store = meeting.own, meeting.count, meeting.store
        self._failure: AlthingError | None = None
        self.interruption = Interruption()

    def __enter__(self) -> Ranks:
        with self._exchanging():
            self._group = distributed.ProcessGroupGloo(self._store, self.own, self.count, timedelta(seconds=SILENCE_SECONDS))
        self._begin_work()
        return self

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        self._end_work()
        try:
            if kind is None:
                self._wait_for_all()
            else:
                with contextlib.suppress(AlthingError):
                    self._roll_call(_FAILED)
        finally:
            del self._group

    def require_all(self) -> None:
        """Raises `trainer.rank_failed` if a rank is known to have failed."""
        if self._failure is not None:
            raise self._failure

    @contextlib.contextmanager
    def together(self) -> Iterator[None]:
        """Waits for all ranks, for as long as they are alive."""
        self._end_work()
        self._wait_for_all()
        with self._exchanging():
            yield
        self._begin_work()

    def gather(self, value: Any) -> list[Any]:
        """Returns each rank's JSON value."""
        text = numpy.frombuffer(json.dumps(value).encode(), numpy.uint8)
        ends = numpy.cumsum(self._numbers(len(text)))
        texts = numpy.zeros(ends[-1], numpy.uint8)
        texts[ends[self.own] - len(text) : ends[self.own]] = text
        self._group.allreduce([torch.from_numpy(texts)]).wait()
        return [json.loads(one.tobytes()) for one in numpy.split(texts, ends[:-1])]

    def broadcast(self, value: Any, source: int) -> Any:
        """Returns the JSON value of `source`."""
        return self.gather(value if self.own == source else None)[source]

    def fill(self, values: numpy.ndarray, source: int) -> None:
        """Overwrites `values` with those of `source`."""
        if values.size > 0:
            self._group.broadcast(torch.from_numpy(values), source).wait()

    def add_up(self, values: numpy.ndarray, target: int) -> None:
        """Leaves the sum in the `values` of `target`. Those of the other ranks become undefined."""
        self._group.reduce(torch.from_numpy(values), target).wait()

    def _numbers(self, own: int) -> list[int]:
        """Returns each rank's number."""
        table = numpy.zeros(self.count, numpy.int64)
        table[self.own] = own
        self._group.allreduce([torch.from_numpy(table)]).wait()
        return table.tolist()

    def _wait_for_all(self) -> None:
        while _BUSY in self._roll_call(_READY):
            pass

    def _roll_call(self, state: int) -> list[int]:
        self.require_all()
        with self._exchanging():
            said = self._numbers(state + _INTERRUPTED * self.interruption.is_requested)
        if max(said) >= _INTERRUPTED:
            self.interruption.request()
        states = [one % _INTERRUPTED for one in said]
        if _FAILED in states:
            raise self._fail(f"Rank {states.index(_FAILED)} failed")
        return states

    def _begin_work(self) -> None:
        def answer_roll_calls() -> None:
            with contextlib.suppress(AlthingError):
                while not self._done.wait(ROLL_CALL_SECONDS):
                    self._roll_call(_BUSY)

        self._done = threading.Event()
        self._thread = threading.Thread(target=answer_roll_calls, daemon=True)
        self._thread.start()

    def _end_work(self) -> None:
        self._done.set()
        self._thread.join()

    @contextlib.contextmanager
    def _exchanging(self) -> Iterator[None]:
        """After any interruption, the ranks are out of step and the group must not be used again."""
        try:
            yield
        except BaseException as error:
            failure = self._fail("A rank has ended or does not answer")
            if isinstance(error, (RuntimeError, TimeoutError)):
                raise failure from error
            raise

    def _fail(self, what: str) -> AlthingError:
        self._failure = AlthingError(f"{what}. See its output, and start all ranks again.", code="trainer.rank_failed")
        return self._failure
