"""Passes tasks and results between the script, in the main thread, and the thread that talks to the node."""

from __future__ import annotations

import threading
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any

from ..interruption import Interrupted, Interruption
from .fl_model import AppConstants
from .tensors import Vector

# How long a failed script waits until the node has heard of it.
GIVE_UP_SECONDS = 10
# How often an open task is checked for having been interrupted.
CHECK_SECONDS = 0.2


@dataclass(frozen=True, eq=False)
class Task:
    name: str
    """`train` or `validate`."""
    job: str
    round: int
    """From 0, as in FLARE."""
    rounds: int
    parameters: Vector
    interruption: Interruption
    """Requested if the job ends while the task is open."""
    meta: Mapping[str, Any] = field(default_factory=dict)
    """What the job adds to the model's `meta`."""

    @property
    def is_training(self) -> bool:
        return self.name == AppConstants.TASK_TRAIN


@dataclass(frozen=True)
class Result:
    steps: float | None
    metrics: Mapping[str, Any]
    change: Vector | None


# For the final model, from a script that has ended.
NOT_EVALUATED = Result(None, {}, None)


class Exchange:
    """Holds at most one open task.

    Args:
        serve: calls `ask` for each task, and returns when the job has finished. It starts when the script first waits,
            so a script that cannot load its records or rejects its arguments never attaches.
    """

    def __init__(self, serve: Callable[[], None]):
        self._thread = threading.Thread(target=self._serve, args=(serve,), name="althing", daemon=True)
        self._changed = threading.Condition()
        self._task: Task | None = None
        self._result: Result | None = None
        self._failure: BaseException | None = None
        self._run_interruption = Interruption()
        self.has_finished = False

    def begin_run(self) -> Interruption:
        """Returns what stops the script's next run, if the job of its task ends."""
        with self._changed:
            self._run_interruption = Interruption()
            return self._run_interruption

    def ask(self, task: Task) -> Result:
        """Returns the script's result. Raises what has ended the script if it fails first, or `Interrupted`."""
        with self._changed:
            self._task = task
            self._changed.notify_all()
            while not self._changed.wait_for(lambda: self._result or self._failure, CHECK_SECONDS):
                if task.interruption.is_requested:
                    self._task = None
                    self._run_interruption.request()
                    raise Interrupted
            result, self._result = self._result, None
            if self._failure is not None:
                raise self._failure
            assert result is not None
            return result

    def wait(self, timeout_seconds: float | None = None) -> Task | None:
        """Returns the open task, or None after the job's end or the timeout. Raises what has ended `serve`."""
        with self._changed:
            if self._thread.ident is None:
                self._thread.start()
            self._changed.wait_for(lambda: self._task or self._failure or self.has_finished, timeout_seconds)
            if self._failure is not None:
                raise self._failure
            return self._task

    def reply(self, task: Task, result: Result) -> None:
        """Ignores the result of a task that was interrupted."""
        with self._changed:
            if self._task is task:
                self._task, self._result = None, result
                self._changed.notify_all()

    def abandon(self, error: BaseException) -> None:
        """Tells the node that the open task gets no result, so that it need not wait for one."""
        traceback = error.__traceback__
        with self._changed:
            is_open = self._task is not None
            self._failure = error
            self._changed.notify_all()
        if is_open:
            self._thread.join(GIVE_UP_SECONDS)
        # The other thread has added its frames.
        error.__traceback__ = traceback

    def _serve(self, serve: Callable[[], None]) -> None:
        failure = None
        try:
            serve()
        except BaseException as error:
            failure = error
        with self._changed:
            self._failure, self.has_finished = failure, failure is None
            self._changed.notify_all()
