"""Isolation of records that cannot be computed: each contributes zero, and the others count as usual.

If one record could fail a whole batch, it would move the sum by far more than the noise hides.
"""

from __future__ import annotations

import logging
import traceback
from typing import Callable, Iterator, TypeVar

import numpy

T = TypeVar("T")

# Before attaching, a trainer looks for computable records among the first ones and as many spread over the rest.
TRIAL_RECORDS = 64
# Indices in one log message.
LISTED_RECORDS = 10

_log = logging.getLogger("althing_node")


class NotFinite(ArithmeticError):
    """A record's result is infinite or NaN."""


class FailedElsewhere(Exception):
    """A record failed in another process of this trainer. The message comes from `describe`."""


class FailedRecords:
    """The records that failed while a request was answered. Only the operator learns of them.

    Args:
        require_health: called after each failure. It raises if no record can be computed any more, as after a
            failed assertion on a GPU.
    """

    def __init__(self, require_health: Callable[[], object] = lambda: None):
        self._require_health = require_health
        self._reported: set[int] = set()
        self.indices: set[int] = set()
        self.first_error: BaseException | None = None

    def bisect(self, records: numpy.ndarray, compute: Callable[[numpy.ndarray], T]) -> Iterator[T]:
        """Yields `compute` of disjoint parts that cover all records except those that fail on their own.

        A part that raises is halved. With k failing records among n, that takes at most min(2n - 1, 1 + 2k ceil(log2 n))
        calls. There is no limit on k: one more record would cross it.

        Args:
            compute: must have no effect when it raises.
        """
        parts = [records] if len(records) > 0 else []
        while parts:
            part = parts.pop()
            try:
                result = unless_exit(compute, part)
            except Exception as error:
                self._require_health()
                if len(part) > 1:
                    parts += [part[len(part) // 2 :], part[: len(part) // 2]]
                else:
                    self.add(int(part[0]), error)
            else:
                yield result

    def add(self, index: int, error: BaseException) -> None:
        self.indices.add(index)
        if self.first_error is None:
            # The frames hold the batch and its activations.
            traceback.clear_frames(error.__traceback__)
            self.first_error = error

    def clear(self) -> None:
        self.indices, self.first_error = set(), None

    def report(self, requested: int, first_rows: numpy.ndarray | None = None) -> int:
        """Logs the failures among `requested` records, forgets them, and returns their number.

        A record is logged once; a request in which every record failed is logged each time.

        Args:
            first_rows: if the records are persons, the row by which the log names each.
        """
        count, new = len(self.indices), sorted(self.indices - self._reported)
        if self.first_error is not None and count >= requested:
            _log.error(
                "All %d records of a request failed (%s). If this repeats, the job spends its budget and learns nothing "
                "from this organization: pause the job and fix the trainer.",
                count,
                describe(self.first_error),
            )
        elif self.first_error is not None and new:
            unit, by, indices = ("records", "index", new) if first_rows is None else ("persons", "first row at index", first_rows[new].tolist())
            listed = ", ".join(map(str, indices[:LISTED_RECORDS])) + (", ..." if len(new) > LISTED_RECORDS else "")
            _log.warning("%d of %d %s failed and count as zero: %s %s (%s).", count, requested, unit, by, listed, describe(self.first_error))
        self._reported.update(new)
        self.clear()
        return count


def computable(count: int, wanted: int, compute: Callable[[numpy.ndarray], object]) -> list[int]:
    """Indices of up to `wanted` of `count` records for which `compute` succeeds on the record alone.

    Raises:
        Exception: the first record's error, if no tried record succeeds. That is a fault of the code.
    """
    spread = numpy.linspace(0, count - 1, min(count, TRIAL_RECORDS)).astype(int).tolist()
    failed = FailedRecords()
    found: list[int] = []
    for index in dict.fromkeys([*range(min(count, TRIAL_RECORDS)), *spread]):
        found += [index for _ in failed.bisect(numpy.array([index]), compute)]
        if len(found) == wanted:
            break
    if not found and failed.first_error is not None:
        raise failed.first_error
    return found


def describe(error: BaseException) -> str:
    """Returns an error's type and location. The message is omitted, because it may quote a record."""
    if isinstance(error, FailedElsewhere):
        return str(error)
    frames = traceback.extract_tb(error.__traceback__)
    own = [frame for frame in frames if not any(part in frame.filename for part in ("-packages", "althing_node"))]
    frame = (own or frames or [None])[-1]
    return type(error).__name__ + ("" if frame is None else f" at {frame.filename}:{frame.lineno}")


def unless_exit(compute: Callable[[numpy.ndarray], T], part: numpy.ndarray) -> T:
    """`compute(part)`. Turns `sys.exit()` into an error if the records cause it.

    An exit by a signal handler does not recur, and goes ahead.
    """
    try:
        return compute(part)
    except SystemExit:
        try:
            compute(part)
        except SystemExit as again:
            raise RuntimeError("The code calls sys.exit().") from again
        raise
