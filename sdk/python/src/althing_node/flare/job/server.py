"""Runs a job's controller in this process, one round at a time, on results that stand in for those of the sites."""

from __future__ import annotations

import copy
import functools
import queue
import threading
from collections.abc import Callable, Sequence
from types import SimpleNamespace
from typing import Any

import numpy

from ...server_memory import Memory
from ..fl_model import AppConstants, FLMetaKey, FLModel, ParamsType
from ..refusal import unsupported
from ..tensors import ParamsLayout, Vector, convert_to_arrays, copy_for_components
from . import parts
from .components import FLContext
from .plan import Plan

# The stand-ins set these anew for each run.
_TRANSIENT = {"engine", "fl_ctx", "current_round", "start_round", "num_rounds", "_results", "save_model"}
# FLARE's own keys of `meta`, which do not reach the script here.
_BOOKKEEPING = {"nr_aggregated", "client_name", FLMetaKey.SITE_NAME, FLMetaKey.CURRENT_ROUND}
META_PREFIX = "meta."


class _Abandoned(BaseException):
    """Ends a controller's thread."""


class Server:
    """The `Engine` of a controller. The node's model is authoritative, so a run can begin in any round.

    Args:
        first_model: as the job has built it.
    """

    def __init__(self, plan: Plan, layout: ParamsLayout, first_model: Any):
        assert plan.controller is not None
        self._plan, self._controller, self.layout, self.first_model = plan, plan.controller, layout, first_model
        self._components = list({id(one): one for one in [plan.controller, *plan.own_server_code]}.values())
        self.name = " with ".join(type(one).__name__ for one in plan.own_server_code or self._components)
        self.is_own, self.own_site = bool(plan.own_server_code), plan.filters.site
        self.sites = ["site-1"]
        self.memory = Memory({})
        """What a restart must restore, by the keys of :meth:`read_state`."""
        self.round: int | None = None
        """The round whose results the controller awaits, or before which it has ended."""
        self.sent: FLModel | None = None
        """The model of that round, or None if the controller has ended."""
        self.has_named_model = False
        """Whether the last step has passed a model to `update_model` or `save_model`."""
        self._parameters = layout.initial
        self._final: FLModel | None = None
        self._results: queue.SimpleQueue[list[FLModel] | None] = queue.SimpleQueue()
        self._outcomes: queue.SimpleQueue[FLModel | BaseException | None] = queue.SimpleQueue()
        if "save_model" in parts.list_own_methods(plan.controller):
            vars(plan.controller)["save_model"] = functools.partial(self._watch_saving, plan.controller.save_model)
        self.first_attributes = self.copy_attributes()

    def begin(self, round: int, rounds: int, parameters: Vector, memory: Vector | None) -> None:
        """Starts the controller in `round`, counted from 0, and returns when it has sent its model."""
        self._results.put(None)
        self._results, self._outcomes = queue.SimpleQueue(), queue.SimpleQueue()
        self.round, self._parameters = round, parameters
        controller = self._controller
        controller.engine, controller.fl_ctx = self, FLContext()
        controller.start_round, controller.num_rounds = round, rounds
        setattr(controller, self._plan.rounds_attribute, rounds)
        controller.fl_ctx.set_prop(AppConstants.NUM_ROUNDS, rounds)
        self.fire("START_RUN")
        threading.Thread(target=self._run, args=(self._outcomes,), name="server", daemon=True).start()
        self._await_model()
        # Only now has `run` set up what it keeps.
        if memory is not None:
            owner = SimpleNamespace(**self.read_state())
            self.memory.restore(owner, memory)
            self._write_state({key: getattr(owner, key) for key in self.memory.outlines})

    def step(self, parameters: Vector, results: list[FLModel]) -> Vector:
        """Gives the controller the results of the round that started from `parameters`, and returns its next model."""
        if self.sent is None or self.round is None:
            raise unsupported(f"{self.name}, which has ended before its round,", "It must send a model to train.")
        self.sent.params, self._final = self._build_params(parameters), self.sent
        self.round, self.has_named_model = self.round + 1, False
        self._results.put(results)
        self._await_model()
        return self.read_model(self.sent or self._final)

    def build_result(self, site: str, parameters: Vector, update: Any, meta: dict[str, Any], metrics: Any) -> FLModel:
        """Returns what the server would get from a site whose training has changed the model by `update`."""
        kind = ParamsType.DIFF if self._plan.filters.expects_differences else ParamsType.FULL
        params = self._build_params(update if kind == ParamsType.DIFF else parameters + update)
        meta.update({"client_name": site, FLMetaKey.SITE_NAME: site, FLMetaKey.CURRENT_ROUND: self.round})
        return FLModel(kind, params, metrics=metrics, current_round=self.round, meta=meta)

    def read_model(self, model: FLModel) -> Vector:
        arrays = convert_to_arrays(model.params)
        if wrong := [
            name for name, shape in self.layout.shapes.items() if getattr(arrays.get(name), "shape", 0) != shape
        ]:
            raise unsupported(f"{self.name}, which drops or reshapes {wrong[0]},", "The model's shapes are fixed.")
        return numpy.concatenate([arrays[name].ravel() for name in self.layout.shapes], dtype=numpy.float32)

    def read_meta(self) -> dict[str, Any]:
        """Returns what the controller adds to the round's task for the script."""
        return {key: one for key, one in (self.sent.meta if self.sent else {}).items() if key not in _BOOKKEEPING}

    def read_state(self) -> dict[str, Any]:
        """Returns the attributes, with the numbers that their classes have as defaults, and the round's `meta.key`."""
        defaults = {
            f"{index}.{name}": value
            for index, component in enumerate(self._components)
            for kind in filter(parts.is_own, reversed(type(component).__mro__))
            for name, value in vars(kind).items()
            if isinstance(value, int | float | None) and name not in _TRANSIENT and not name.startswith("__")
        }
        return defaults | self._read_attributes() | {META_PREFIX + key: one for key, one in self.read_meta().items()}

    def _read_attributes(self) -> dict[str, Any]:
        """Returns those of the controller and the project's aggregator, as `0.name` and `1.name`."""
        return {
            f"{index}.{name}": value
            for index, component in enumerate(self._components)
            for name, value in vars(component).items()
            if name not in _TRANSIENT and not any(value is one for one in self._components)
        }

    def read_memory(self) -> Vector:
        """Returns zeros once the controller has ended, because it has not cleaned up for another round."""
        if self.sent is None:
            return numpy.zeros(self.memory.size, numpy.float32)
        return self.memory.pack(SimpleNamespace(**self.read_state()))

    def copy_attributes(self, attributes: dict[str, Any] | None = None) -> dict[str, Any]:
        """What cannot be copied, such as an open file, is shared."""
        copies: dict[int, Any] = {id(one): one for one in self._components}
        copied = {}
        for key, value in (self._read_attributes() if attributes is None else attributes).items():
            try:
                copied[key] = copy.deepcopy(value, copies)
            except Exception:
                copied[key] = value
        return copied

    def restore_attributes(self, attributes: dict[str, Any]) -> None:
        for key in self._read_attributes():
            index, _, name = key.partition(".")
            del vars(self._components[int(index)])[name]
        self._write_state(self.copy_attributes(attributes))

    def _write_state(self, state: dict[str, Any]) -> None:
        for key, value in state.items():
            index, _, name = key.partition(".")
            if not key.startswith(META_PREFIX):
                vars(self._components[int(index)])[name] = value
            elif self.sent is not None:
                self.sent.meta[name] = value

    def load_model(self) -> FLModel:
        return FLModel(params=self._build_params(self._parameters))

    def exchange(self, task_name: str, model: FLModel, targets: Sequence[str] | None) -> list[FLModel]:
        if task_name != AppConstants.TASK_TRAIN:
            raise unsupported(f"The task {task_name} of {self.name}", "A controller can only ask the sites to train.")
        if targets is not None and {*targets} != {*self.sites}:
            raise unsupported(
                f"{self.name}, which sends a model to only some sites,", "Use `selection` in the job file."
            )
        results = self._results
        self._outcomes.put(model)
        if (received := results.get()) is None:
            raise _Abandoned
        return received

    def note_model(self, model: FLModel) -> None:
        self._final, self.has_named_model = model, True

    def _watch_saving(self, save: Callable[..., Any], *arguments: Any, **options: Any) -> Any:
        """The project's own `save_model` may be the only method that sees the last model."""
        models = [one for one in (*arguments, *options.values()) if isinstance(one, FLModel)]
        if models and not self.has_named_model:
            self.note_model(models[0])
        return save(*arguments, **options)

    def fire(self, event_type: str) -> None:
        for component in self._components:
            component.handle_event(event_type, self._controller.fl_ctx)

    def get_component(self, id: str) -> Any:
        return self._plan.components.get(id)

    def _build_params(self, values: Any) -> dict[str, Any]:
        return copy_for_components(self.layout.split(values), self._plan.filters.uses_tensors)

    def _run(self, outcomes: queue.SimpleQueue[FLModel | BaseException | None]) -> None:
        try:
            self._controller.initialize(self._controller.fl_ctx)
            self._controller.run()
            outcomes.put(None)
        except BaseException as error:
            outcomes.put(error)

    def _await_model(self) -> None:
        outcome = self._outcomes.get()
        if isinstance(outcome, BaseException):
            self.round = None
            raise outcome
        self.sent = outcome
