"""The processes of one trainer, as `torchrun` or Ray Train starts them, and how they notice each other's failure.

Ranks may compute or wait for a job for days, so no timeout can bound that. Instead, every rank answers a roll call each
second, from a thread while it is busy. Data are exchanged only after a roll call in which no rank was busy.
"""

from __future__ import annotations

import atexit
import contextlib
import os
import threading
from datetime import timedelta
from typing import Any, Iterator, TypeVar

import numpy
import torch
from torch import distributed

from ..errors import AlthingError

T = TypeVar("T")

ROLL_CALL_SECONDS = 1
# A rank that is silent for this long is lost. It also bounds one transfer of the parameters.
SILENCE_SECONDS = 120
# Ranks load their records and models at different speeds.
ARRIVAL = timedelta(minutes=30)
_READY, _BUSY, _FAILED = range(3)


def rank_count() -> int:
    """The number of processes that the launcher started, or 1 without a launcher."""
    if distributed.is_available() and distributed.is_initialized():
        return distributed.get_world_size()
    return int(os.environ.get("WORLD_SIZE", 1)) if "RANK" in os.environ else 1


class Ranks:
    """A context that all ranks enter. If one raises or is lost, the others raise `trainer.rank_failed`.

    It has its own gloo group, whatever backend the script uses. `gather`, `broadcast`, `fill` and `add_up` must be called
    by all ranks, inside `together`.
    """

    def __enter__(self) -> Ranks:
        self._failure: AlthingError | None = None
        with self._exchanging():
            if not distributed.is_initialized():
                distributed.init_process_group("gloo", timeout=ARRIVAL)
                atexit.register(lambda: distributed.is_initialized() and distributed.destroy_process_group())
            arrival = distributed.new_group(backend="gloo", timeout=ARRIVAL)
            distributed.all_reduce(torch.zeros(1, device="cpu"), group=arrival)
            self._group = distributed.new_group(backend="gloo", timeout=timedelta(seconds=SILENCE_SECONDS))
            distributed.destroy_process_group(arrival)
        self.own: int = distributed.get_rank()
        self.count: int = distributed.get_world_size()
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
            distributed.destroy_process_group(self._group)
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

    def gather(self, value: T) -> list[T]:
        values: list[Any] = [None] * self.count
        distributed.all_gather_object(values, value, group=self._group)
        return values

    def broadcast(self, value: Any, source: int) -> Any:
        box = [value]
        distributed.broadcast_object_list(box, source, group=self._group)
        return box[0]

    def fill(self, values: numpy.ndarray, source: int) -> None:
        """Overwrites `values` with those of `source`."""
        distributed.broadcast(torch.from_numpy(values), source, group=self._group)

    def add_up(self, values: numpy.ndarray, target: int) -> None:
        """Leaves the sum in the `values` of `target`. Those of the other ranks become undefined."""
        distributed.reduce(torch.from_numpy(values), target, group=self._group)

    def _wait_for_all(self) -> None:
        while _BUSY in self._roll_call(_READY):
            pass

    def _roll_call(self, state: int) -> list[int]:
        self.require_all()
        table = numpy.zeros(self.count, numpy.int64)
        table[self.own] = state
        with self._exchanging():
            distributed.all_reduce(torch.from_numpy(table), group=self._group)
        states: list[int] = table.tolist()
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
