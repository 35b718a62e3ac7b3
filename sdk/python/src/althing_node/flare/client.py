"""Turns the node's requests into FLARE's tasks, and the script's results into answers."""

from __future__ import annotations

import dataclasses
import json
import logging
from collections.abc import Callable, Iterable

from ..answers import Answers, Arrays, Facts
from ..apps import MetricFilter, metrics_section
from ..trainer import digest
from .exchange import NOT_EVALUATED, Result, Task
from .fl_model import AppConstants
from .tensors import ParamsLayout, Vector

# As in FLARE's FedAvg controller.
DEFAULT_ROUNDS = 5
DEFAULT_WEIGHT = 1.0

_log = logging.getLogger("althing_node")


class FlareClient(Answers):
    """A script as both the model and the answers of :func:`althing_node.trainer.serve`.

    Args:
        ask: returns the script's result for a task.
        metrics: the names that a job reports by default.
        validates: whether the script tells a `validate` task from a `train` task.
        examples: the number of records, if the operator has stated it.
    """

    def __init__(
        self,
        params: ParamsLayout,
        ask: Callable[[Task], Result],
        metrics: Iterable[str],
        validates: bool,
        examples: int | None,
    ):
        self._params, self._ask, self._validates = params, ask, validates
        self._examples = {} if examples is None else {"examples": examples}
        self._metric_filter = MetricFilter()
        # By job, the weight of the last round.
        self._weights: dict[str, float] = {}

        self.layout = list(params.shapes.items())
        self.base = digest(json.dumps(["flare", *map(str, params.types.values())]).encode()).hex()
        training = {"algorithm": "fedavg", "optimizer": "sgd", "rounds": DEFAULT_ROUNDS}
        section = metrics_section(metrics)
        self.flare = {"job": {"training": {**training, "metrics": section} if section else training}}

    def read(self) -> Vector:
        return self._params.initial

    def try_out(self, records: int) -> None:
        """The script trains only for a job."""

    def answer(self, facts: Facts, arrays: Arrays) -> tuple[Facts, Arrays]:
        kind, parameters = facts["kind"], arrays.pop("parameters")
        if kind == "finished":
            return {}, {}

        # The final model keeps the last round's number, because scripts index their schedules by it.
        number = facts["config"]["server-round"] - 1
        task = Task(AppConstants.TASK_TRAIN, facts["job"], number, facts["rounds"], parameters, kind == "train")
        if kind == "evaluate" and not facts["metrics"]:
            return {"weight": 0, **self._examples}, {}

        is_validation = kind == "evaluate" and self._validates
        result, weight = self._ask_to_validate(task) if is_validation else self._ask_to_train(task)
        if result is NOT_EVALUATED:
            weight = 0
        said = {"weight": weight, **self._examples, **self._metric_filter.select(result.metrics, facts["metrics"])}
        return said, {} if result.change is None else {"values": result.change}

    def _ask_to_train(self, task: Task) -> tuple[Result, float]:
        result = self._ask(task)
        self._weights[task.job] = result.steps or DEFAULT_WEIGHT
        return result, self._weights[task.job]

    def _ask_to_validate(self, task: Task) -> tuple[Result, float]:
        """A result without steps gets the weight of the rounds, so that the final metrics continue the curve."""
        result = self._ask(dataclasses.replace(task, name=AppConstants.TASK_VALIDATION))
        weight = result.steps or self._weights.get(task.job)
        if weight is None:
            _log.info("This process has trained in no round. It trains once for its weight, and discards the model.")
            _, weight = self._ask_to_train(task)
        return result, weight
