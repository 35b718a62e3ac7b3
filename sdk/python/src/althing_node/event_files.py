"""A TensorBoard run to which points are added once, however often they are offered and by whichever process."""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path
from typing import Any, NamedTuple

import numpy


class Point(NamedTuple):
    """A scalar at a step. `seconds` is Unix time."""

    tag: str
    step: int
    value: float
    seconds: float


class Run:
    """A folder of event files. It is made with the first point.

    Args:
        is_private: only this user may enter the folder.
        is_by_round: each tag's steps only rise. Otherwise they may repeat, and a point is also known by its time.
    """

    def __init__(self, folder: Path, *, is_private: bool = False, is_by_round: bool = True):
        self._folder, self._is_private, self._is_by_round = folder, is_private, is_by_round
        self._writer: Any = None
        self._last_steps: dict[str, int] = {}
        self._known: set[tuple[str, int, float]] = set()

        from tensorboard.backend.event_processing.event_file_loader import LegacyEventFileLoader

        for path in sorted(folder.glob("*tfevents*")):
            for event in LegacyEventFileLoader(str(path)).Load():
                for value in event.summary.value:
                    self._note(value.tag, event.step, event.wall_time)

    def add(self, points: Iterable[Point]) -> None:
        """Writes those of the points that are new."""
        for tag, step, value, seconds in [point for point in points if self._is_new(point)]:
            # TensorBoard keeps 32 bits, in which a larger value is infinite.
            with numpy.errstate(over="ignore"):
                self._opened().add_scalar(tag, numpy.float32(value), step, wall_time=seconds)
            self._note(tag, step, seconds)

    def flush(self) -> None:
        if self._writer is not None:
            self._writer.flush()

    def close(self) -> None:
        if self._writer is not None:
            self._writer.close()

    def _is_new(self, point: Point) -> bool:
        """TensorBoard takes an earlier step for a restart, and hides the later ones."""
        if self._is_by_round:
            return point.step > self._last_steps.get(point.tag, 0)
        return (point.tag, point.step, point.seconds) not in self._known

    def _note(self, tag: str, step: int, seconds: float) -> None:
        if self._is_by_round:
            self._last_steps[tag] = max(step, self._last_steps.get(tag, 0))
        else:
            self._known.add((tag, step, seconds))

    def _opened(self) -> Any:
        if self._writer is None:
            from tensorboard.summary import Writer

            self._folder.mkdir(mode=0o700 if self._is_private else 0o777, parents=True, exist_ok=True)
            self._writer = Writer(str(self._folder))
        return self._writer
