"""One execution of the script, as the Client API sees it."""

from __future__ import annotations

import copy
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from .exchange import Exchange, Result, Task
from .fl_model import ExchangeFormat, FLMetaKey, FLModel, ParamsType, read_steps
from .followers import Announcements
from .job.filters import ResultFilters
from .local_tensors import LocalTensors
from .tensors import ParamsLayout, Vector


@dataclass(frozen=True)
class Site:
    """What stays the same for all runs of a script."""

    name: str
    params: ParamsLayout
    filters: ResultFilters
    local: LocalTensors
    first_settings: Mapping[str, Any] | None = None
    """What the job sends in its first round in place of a model."""


class ScriptRun:
    """Gives the script the tasks of one job. Another job's task ends the run, so that no state passes between jobs."""

    is_leader = True

    def __init__(self, exchange: Exchange, site: Site, announcements: Announcements | None = None):
        self._exchange, self._site, self.site = exchange, site, site.name
        self.exchange_format: ExchangeFormat = site.params.exchange_format
        self.announcements = announcements
        """Present if the script has other ranks."""
        self.interruption = exchange.begin_run()
        self._received: tuple[Task, FLModel] | None = None
        self.job: str | None = None
        self.task_name: str | None = None
        self.has_sent = False
        self._trained_rounds: set[int] = set()
        self.is_over = False

    def is_running(self) -> bool:
        task = self.wait()
        if self.announcements is not None:
            self.announcements.post(None if task is None else task.name)
        return task is not None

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
            meta |= copy.deepcopy(dict(task.meta))
            params = self._build_params(task)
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
        site, local = self._site, self._site.local.read(task)
        result = site.filters.apply(model, task, {**site.params.split(task.parameters), **local})
        # In a validate task, a change shows that the metrics are those of another model.
        change = self._measure_change(result, task) if task.is_training or result.params else None
        if task.is_training:
            site.local.keep(task, None if result.params_type == ParamsType.DIFF else model.params)
        meta = result.meta or {}
        metrics = result.metrics or meta.get(FLMetaKey.INITIAL_METRICS) or {}
        numbers = {name: _as_number(value) for name, value in metrics.items()}

        self._exchange.reply(task, Result(read_steps(meta), numbers, change))
        self._received, self.has_sent = None, True
        if task.is_training:
            self._trained_rounds.add(task.round)

    def has_state_for(self, task: Task) -> bool:
        """Whether `task` evaluates the final model of a job from which this run has kept several rounds' state."""
        return not task.is_training and task.job == self.job and len(self._trained_rounds) > 1

    def _build_params(self, task: Task) -> dict[str, Any]:
        params = self._site.params.params(task.parameters, self._site.local.read(task))
        settings = self._site.first_settings
        if settings is None or task.round > 0 or not task.is_training:
            return params
        # The zeros only give the node the shapes. Any other values are those of a job that continues an earlier one.
        return {**(params if task.parameters.any() else {}), **copy.deepcopy(settings)}

    def _measure_change(self, result: FLModel, task: Task) -> Vector:
        start = None if result.params_type == ParamsType.DIFF else task.parameters
        return self._site.params.change(result.params, start)


def _as_number(value: Any) -> float | None:
    """Returns a number, or a tensor or array with one element, as a float. Anything else is None."""
    try:
        number = value.item() if hasattr(value, "item") else value
        return None if isinstance(number, str | bytes) else float(number)
    except (TypeError, ValueError, RuntimeError, OverflowError):
        return None
