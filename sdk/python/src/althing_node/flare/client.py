"""Turns the node's requests into FLARE's tasks, and the script's results into answers."""

from __future__ import annotations

import json
import logging
from collections.abc import Callable, Iterable
from typing import Any

from ..answers import Answers, Arrays, Facts
from ..apps import LastRound, MetricFilter, metrics_section
from ..interruption import Interruption
from ..trainer import digest
from .exchange import NOT_EVALUATED, Result, Task
from .fl_model import AlgorithmConstants, AppConstants
from .job.plan import Plan
from .job.steps import ServerSteps
from .tensors import ParamsLayout, Vector

# As in FLARE's FedAvg controller.
DEFAULT_WEIGHT = 1.0

_log = logging.getLogger("althing_node")


class FlareClient(Answers):
    """A script as both the model and the answers of :func:`althing_node.trainer.serve`.

    Args:
        ask: returns the script's result for a task.
        metrics: the names that a job reports by default.
        is_late: whether a metric of a `train` task describes the script's local model instead of the received one.
        validates: whether the script tells a `validate` task from a `train` task.
        examples: the number of records, if the operator has stated it.
        plan: the project's job, whose rounds apply if the node's job sets none.
        steps: present if the job's server does more than average.
    """

    def __init__(
        self,
        params: ParamsLayout,
        ask: Callable[[Task], Result],
        metrics: Iterable[str],
        is_late: Callable[[str], bool],
        validates: bool,
        examples: int | None,
        plan: Plan,
        steps: ServerSteps | None,
    ):
        self._params, self._ask, self._validates = params, ask, validates
        self._is_late, self._steps = is_late, steps
        self._meta: dict[str, Any] = {} if plan.fedprox_mu is None else {AlgorithmConstants.FEDPROX_MU: plan.fedprox_mu}
        self._examples = {} if examples is None else {"examples": examples}
        self._metric_filter = MetricFilter()
        self._last_round = LastRound()
        # By job, the weight of the last round.
        self._weights: dict[str, float] = {}

        self.layout = list(params.shapes.items())
        # The node refuses a process with another hash, and so one whose job has other settings than the submitter's.
        self.base = digest(
            json.dumps(["flare", *map(str, params.types.values()), *plan.list_shared_settings()]).encode()
        ).hex()
        training: Facts = {"algorithm": "fedavg", "optimizer": "sgd", "rounds": plan.rounds}
        if steps is not None:
            training["serverStep"] = {"memory": steps.memory_length}
        section = metrics_section(metrics)
        self.flare = {"job": {"training": {**training, "metrics": section} if section else training}}

    def read(self) -> Vector:
        return self._params.initial

    def try_out(self, records: int) -> None:
        """The script trains only for a job."""

    def answer(self, facts: Facts, arrays: Arrays) -> tuple[Facts, Arrays]:
        return self.answer_until(Interruption(), facts, arrays)

    def answer_until(self, interruption: Interruption, facts: Facts, arrays: Arrays) -> tuple[Facts, Arrays]:
        """As `answer`. The script computes in another thread, which `interruption` stops."""
        kind, parameters = facts["kind"], arrays.pop("parameters")
        if kind == "finished":
            return {}, {}
        if self._steps is not None and kind == "step":
            return {"weight": 0}, self._steps.take(facts, parameters, arrays)
        if self._steps is not None and kind == "train":
            if (meta := self._steps.prepare(facts, parameters, arrays)) is None:
                return {"weight": 0, "idle": True, "stops": True}, {}
            self._meta = meta

        # The final model keeps the last round's number, because scripts index their schedules by it.
        number = facts["config"]["server-round"] - 1
        name = AppConstants.TASK_TRAIN if kind == "train" else AppConstants.TASK_VALIDATION
        task = Task(name, facts["job"], number, facts["rounds"], parameters, interruption, self._meta)
        if task.is_training:
            return self._last_round.train_once(facts, parameters, lambda: self._ask_to_train(task, facts["metrics"]))
        return self._ask_to_validate(task, facts["metrics"]), {}

    def _ask_to_train(self, task: Task, named: list[Facts]) -> tuple[Facts, Arrays]:
        result = self._ask(task)
        assert result.change is not None
        weight = self._weights[task.job] = result.steps or DEFAULT_WEIGHT
        late = {f"fit:{one['name']}": True for one in named if self._is_late(one["name"])}
        return {**self._describe(result, weight, named), **late}, {"values": result.change}

    def _ask_to_validate(self, task: Task, named: list[Facts]) -> Facts:
        """A result without steps gets the weight of the rounds, so that the final metrics continue the curve."""
        if not named:
            return self._skip_evaluation()
        if not self._validates:
            return self._skip_evaluation(
                "the script does not call flare.is_evaluate(), and would train the model instead"
            )

        result = self._ask(task)
        if result is NOT_EVALUATED:
            return self._skip_evaluation("the script has ended")
        if result.change is not None and result.change.any():
            return self._skip_evaluation(
                "the script changed the model in the validate task. Send only metrics in that task"
            )
        weight = result.steps or self._weights.get(task.job)
        if weight is None:
            return self._skip_evaluation(
                "this process has not trained in any round, and its result has no NUM_STEPS_CURRENT_ROUND to weight "
                "it by"
            )
        return self._describe(result, weight, named)

    def _skip_evaluation(self, reason: str | None = None) -> Facts:
        if reason is not None:
            _log.warning("This organization reports no metrics for the final model, because %s.", reason)
        return {"weight": 0, **self._examples}

    def _describe(self, result: Result, weight: float, named: list[Facts]) -> Facts:
        return {"weight": weight, **self._examples, **self._metric_filter.select(result.metrics, named)}
