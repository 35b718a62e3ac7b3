"""One execution of the script, as the Client API sees it."""

from __future__ import annotations

import math
from collections.abc import Mapping
from typing import Any

from .exchange import Exchange, Result, Task
from .fl_model import FLMetaKey, FLModel, ParamsType
from .tensors import ParamsLayout


class ScriptRun:
    """Gives the script the tasks of one job. Another job's task ends the run, so that no state passes between jobs."""

    def __init__(self, exchange: Exchange, params: ParamsLayout, site: str):
        self._exchange, self.params, self.site = exchange, params, site
        self.interruption = exchange.begin_run()
        self._received: tuple[Task, FLModel] | None = None
        self.job: str | None = None
        self.task_name: str | None = None
        self.has_sent = False
        self._trained_rounds: set[int] = set()
        self.is_over = False

    def wait(self, timeout_seconds: float | None = None) -> Task | None:
        """Returns the open task, or None after the timeout or if this run gets no more."""
        self.interruption.check()
        if self.is_over:
            return None
        task = self._exchange.wait(timeout_seconds)
        if task is None or self.job not in (None, task.job):
            self.is_over = task is not None or self._exchange.has_finished
            return None
        self.job, self.task_name = task.job, task.name
        return task

    def receive(self, timeout_seconds: float | None) -> FLModel | None:
        """Returns the same model until the script has sent its result."""
        task = self.wait(timeout_seconds)
        if task is None:
            return None
        if self._received is None:
            meta = {FLMetaKey.JOB_ID: task.job, FLMetaKey.SITE_NAME: self.site, FLMetaKey.CURRENT_ROUND: task.round}
            params = self.params.params(task.parameters)
            self._received = task, FLModel(params=params, current_round=task.round, total_rounds=task.rounds, meta=meta)
        return self._received[1]

    def send(self, model: FLModel) -> None:
        """Answers the received task. It copies the params, so the script may go on to change them.

        Raises:
            RuntimeError: no task was received, or the model is empty.
            AlthingError: `trainer.flare_unsupported` if the params do not fit the first model.
        """
        if self._received is None:
            raise RuntimeError("Call flare.receive() before each flare.send().")
        if model.params is None and model.metrics is None:
            raise RuntimeError("The FLModel has neither params nor metrics.")

        task, _ = self._received
        start = None if model.params_type == ParamsType.DIFF else task.parameters
        # In a validate task, a change shows that the metrics are those of another model.
        change = self.params.change(model.params, start) if task.is_training or model.params else None
        meta = model.meta or {}
        metrics = model.metrics or meta.get(FLMetaKey.INITIAL_METRICS) or {}
        numbers = {name: _as_number(value) for name, value in metrics.items()}

        self._exchange.reply(task, Result(_steps_in(meta), numbers, change))
        self._received, self.has_sent = None, True
        if task.is_training:
            self._trained_rounds.add(task.round)

    def has_state_for(self, task: Task) -> bool:
        """Whether `task` evaluates the final model of a job from which this run has kept several rounds' state."""
        return not task.is_training and task.job == self.job and len(self._trained_rounds) > 1


def _as_number(value: Any) -> float | None:
    """Returns a number, or a tensor or array with one element, as a float. Anything else is None."""
    try:
        number = value.item() if hasattr(value, "item") else value
        return None if isinstance(number, str | bytes) else float(number)
    except (TypeError, ValueError, RuntimeError, OverflowError):
        return None


def _steps_in(meta: Mapping[str, Any]) -> float | None:
    """Like FLARE's FedAvg, this takes anything but a positive finite number for absent."""
    value = meta.get(FLMetaKey.NUM_STEPS_CURRENT_ROUND)
    try:
        steps = 0.0 if value is None or isinstance(value, bool) else float(value)
    except (TypeError, ValueError, OverflowError):
        return None
    return steps if 0 < steps < math.inf else None
