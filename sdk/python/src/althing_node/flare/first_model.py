"""Builds the model that a job starts from, which also gives the node its shapes."""

from __future__ import annotations

import copy
import importlib
import inspect
import logging
from typing import Any

import numpy

from .execution import Launch
from .fl_model import AppConstants, ExchangeFormat, FLModel
from .followers import Announcements, Follower
from .job.persistors import build_model
from .job.plan import Plan
from .refusal import cannot_start
from .tensors import convert_to_arrays

_log = logging.getLogger("althing_node")


def build_first_model(plan: Plan, reference: str | None, launch: Launch, site: str) -> Any:
    """Returns the model that `--model` names in `reference`, or else the job's.

    Raises:
        AlthingError: `trainer.cannot_start` if neither has one.
    """
    if reference is not None:
        return build_model(_call_reference(reference), None)
    if plan.model is not None:
        return build_model(plan.model, plan.checkpoint)
    if plan.first_settings is not None:
        return _discover_model(launch, _FirstRound(site, plan))
    raise cannot_start(
        "The project's job names no model. "
        "Name a class or function that builds it with --model, or with flare.model in althing.yaml for sent code."
    )


def _call_reference(reference: str) -> Any:
    module, _, name = reference.partition(":")
    if not all(part.isidentifier() for part in [*module.split("."), name]):
        raise cannot_start("--model must name a module and a class, such as model:Net.")
    try:
        build: Any = getattr(importlib.import_module(module), name, None)
    except ModuleNotFoundError as error:
        if not f"{module}.".startswith(f"{error.name}."):
            raise
        raise cannot_start(f"--model names the module {module}, which is not in the script's folder.") from error
    if not callable(build):
        raise cannot_start(f"--model names {name}, which is not a class or function in {module}.")
    try:
        inspect.signature(build).bind()
    except ValueError:
        # A compiled function, such as `numpy.array`, may have no signature.
        pass
    except TypeError as error:
        message = f"{reference} needs arguments. Set --model to a function that passes them and returns the model."
        raise cannot_start(message) from error
    return build()


class _Sent(BaseException):
    """Ends the script with the params of its first result."""


class _FirstRound(Follower):
    """Gives the script the job's settings, as FLARE's first round does for scikit-learn, and sends nothing."""

    is_leader = True
    exchange_format = ExchangeFormat.RAW

    def __init__(self, site: str, plan: Plan):
        super().__init__(site, "trial", Announcements())
        self.task_name = AppConstants.TASK_TRAIN
        self._model = FLModel(params=copy.deepcopy(plan.first_settings), current_round=0, total_rounds=plan.rounds)

    def is_running(self) -> bool:
        return True

    def receive(self, timeout_seconds: float | None) -> FLModel | None:
        return self._model

    def send(self, model: FLModel) -> None:
        raise _Sent(model.params)


def _discover_model(launch: Launch, run: _FirstRound) -> dict[str, Any]:
    """Returns zeros in the shapes that the script sends."""
    _log.info(
        "The job has no first model, so %s trains once to show its shapes. The result is discarded.", launch.path.name
    )
    try:
        launch.run(run)
    except _Sent as sent:
        return {name: numpy.zeros_like(one) for name, one in convert_to_arrays(sent.args[0]).items()}
    raise cannot_start(f"{launch.path.name} ended without calling flare.send().")
