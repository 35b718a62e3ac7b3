"""A script's own scalars, such as the loss of each step. They go to this organization's node, and no further."""

from __future__ import annotations

import contextlib
import logging
import math
import operator
import os
import threading
import time
from collections.abc import Iterator
from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import Any, SupportsFloat, SupportsIndex

# As in the node's curves/scalars.ts. They keep an answer's scalars near 2 MiB, half of what its header may have.
MAX_TAGS = 64
MAX_TAG_BYTES = 100
MAX_POINTS_PER_TAG = 512
# The node reads JSON numbers as doubles.
MAX_STEP = 2**53 - 1

_log = logging.getLogger("althing_node")


@dataclass
class _Series:
    """The values of one tag since the last answer: all of them in the mean, and every `stride`-th as a point."""

    count: int = 0
    total: float = 0.0
    stepped: int = 0
    stride: int = 1
    points: list[tuple[int, float | str, int]] = field(default_factory=list)

    def add(self, value: float, step: int | None) -> None:
        self.count += 1
        self.total += value
        if step is None:
            return

        if self.stepped % self.stride == 0:
            self.points.append((step, _for_json(value), int(1000 * time.time())))
        self.stepped += 1
        if len(self.points) > MAX_POINTS_PER_TAG:
            del self.points[1::2]
            self.stride *= 2


class _Waiting:
    """What has been logged since the last answer."""

    def __init__(self) -> None:
        # Reentrant, because a signal handler or a finalizer may log.
        self.lock = threading.RLock()
        self.series: dict[str, _Series] = {}
        self.dropped = 0

    def renew_lock(self) -> None:
        self.lock = threading.RLock()


_waiting = _Waiting()
_warned: set[str] = set()
_is_trial = ContextVar("is_trial", default=False)
# A data loader's worker may be forked while another thread holds the lock.
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_waiting.renew_lock)


def log_scalar(tag: str, value: SupportsFloat, step: SupportsIndex | None = None) -> None:
    """Records a value for this organization's own curves, which `althing job curve` shows.

    It reaches the node with this process's next answer, so a data loader's worker cannot log. The node keeps the mean
    of each tag in each round, and the values that have a step, thinned evenly if they are many.

    It never raises, because a failure that depends on a record could show to other organizations. An invalid call is
    dropped and counted, with one warning for each reason.

    Args:
        tag: 1 to 100 bytes. A round has at most 64 tags.
        value: a number, or a tensor or array with one element. It may be NaN or infinite.
        step: the script's own counter, such as the number of batches so far.
    """
    if _is_trial.get():
        return None

    number, whole = _number(value), None if step is None else _step(step)
    if not _is_tag(tag):
        return _drop(f"its tag is not a string of 1 to {MAX_TAG_BYTES} bytes")
    if number is None:
        return _drop("its value cannot be read as a single number")
    if step is not None and whole is None:
        return _drop("its step is not a whole number")

    with _waiting.lock:
        if tag in _waiting.series or len(_waiting.series) < MAX_TAGS:
            return _waiting.series.setdefault(tag, _Series()).add(number, whole)
    return _drop(f"a round has at most {MAX_TAGS} tags")


@contextlib.contextmanager
def unrecorded(is_trial: bool = True) -> Iterator[None]:
    """Ignores this thread's scalars while the model is tested, which gives it outliers and NaN."""
    before = _is_trial.set(is_trial)
    try:
        yield
    finally:
        _is_trial.reset(before)


def take_scalars() -> dict[str, object]:
    """Returns the facts that carry the waiting scalars to the node, and forgets them."""
    with _waiting.lock:
        series, dropped = _waiting.series, _waiting.dropped
        _waiting.series, _waiting.dropped = {}, 0

    scalars = [
        {"tag": tag, "count": one.count, "mean": _for_json(one.total / one.count), "points": one.points}
        for tag, one in series.items()
        if one.count > 0
    ]
    facts: dict[str, object] = {"scalars": scalars, "droppedScalars": dropped}
    return {name: fact for name, fact in facts.items() if fact}


def _is_tag(tag: object) -> bool:
    try:
        return isinstance(tag, str) and 0 < len(tag.encode()) <= MAX_TAG_BYTES
    except UnicodeEncodeError:
        return False


def _number(value: Any) -> float | None:
    """Reads a value. Any error is possible: a tensor inside `vmap`, for one, has no value of its own."""
    try:
        if isinstance(value, (str, bytes)):
            return None
        return float(value.item() if hasattr(value, "item") else value)
    except Exception:
        return None


def _step(step: Any) -> int | None:
    try:
        whole = int(step) if isinstance(step, float) and step.is_integer() else operator.index(step)
    except Exception:
        return None
    return whole if abs(whole) <= MAX_STEP else None


def _for_json(value: float) -> float | str:
    """The node refuses a whole answer that has one of Python's bare NaN or Infinity."""
    if math.isfinite(value):
        return value
    return "NaN" if math.isnan(value) else "Infinity" if value > 0 else "-Infinity"


def _drop(reason: str) -> None:
    """The warning quotes neither tag nor value, which may come from a record. `warnings.warn` could raise."""
    with _waiting.lock:
        _waiting.dropped += 1
    if reason not in _warned:
        _warned.add(reason)
        _log.warning("A scalar was dropped, because %s. `althing job curve` counts all that are dropped.", reason)
