"""FLARE's workflows, and the classes from which a project derives its own controllers.

They run only in a job with a server optimizer or with the project's own server code. `server.py` drives them.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Sequence
from typing import Any, Protocol

from ..fl_model import AlgorithmConstants, AppConstants, FLMetaKey, FLModel, ParamsType, read_steps
from ..tensors import convert_to_arrays
from .aggregators import Aggregator, ModelAggregator, average_results
from .components import FLComponent, FLContext, FLModelUtils
from .optimizers import KerasOptimizer, TorchOptimizer

_TORCH_SGD = {"path": "torch.optim.SGD", "args": {"lr": 1.0}}


class Engine(Protocol):
    """What a controller can ask of its surroundings."""

    sites: list[str]
    first_model: Any
    """As the job has built it."""

    def load_model(self) -> FLModel: ...

    def exchange(self, task_name: str, model: FLModel, targets: Sequence[str] | None) -> list[FLModel]:
        """Returns the results of a round that starts from `model`."""

    def note_model(self, model: FLModel) -> None:
        """Names the final model, in case no round follows."""

    def fire(self, event_type: str) -> None: ...

    def get_component(self, id: str) -> Any: ...


class ModelController(FLComponent):
    engine: Engine
    fl_ctx: FLContext
    num_rounds: int
    start_round = 0
    current_round: int | None = None
    expected_data_kind: str | None = None
    optimizer: TorchOptimizer | KerasOptimizer | None = None

    def __init__(self, *arguments: Any, **options: Any):
        self.options = options
        self.optimizer_state: dict[str, Any] = {}

    def run(self) -> None:
        raise NotImplementedError

    def initialize(self, fl_ctx: FLContext) -> None:
        """Precedes `run`."""

    def sample_clients(self, num_clients: int | None = None) -> list[str]:
        """The node selects the participants."""
        return list(self.engine.sites)

    def send_model_and_wait(
        self, task_name: str = "train", data: Any = None, targets: Sequence[str] | None = None, **options: Any
    ) -> list[FLModel]:
        return self.engine.exchange(task_name, data, targets)

    def send_model(self, *arguments: Any, callback: Callable[[FLModel], object], **options: Any) -> None:
        for result in ModelController.send_model_and_wait(self, *arguments, **options):
            callback(result)

    def get_num_standing_tasks(self) -> int:
        return 0

    def load_model(self) -> FLModel:
        return self.engine.load_model()

    def save_model(self, model: FLModel) -> None:
        """The node keeps the models."""
        self.engine.note_model(model)

    def event(self, event_type: str) -> None:
        self.engine.fire(event_type)

    def get_component(self, component_id: str) -> Any:
        return self.engine.get_component(component_id)

    def get_run_dir(self) -> str:
        return os.getcwd()

    get_app_dir = get_run_dir


class BaseFedAvg(ModelController):
    def __init__(self, num_clients: int = 3, num_rounds: int = 5, start_round: int = 0, **options: Any):
        super().__init__(**options)
        self.num_clients, self.num_rounds, self.start_round = num_clients, num_rounds, start_round

    @staticmethod
    def aggregate_fn(results: list[FLModel]) -> FLModel:
        return average_results(results)

    def aggregate(self, results: list[FLModel], aggregate_fn: Any = None) -> FLModel:
        self.event("BEFORE_AGGREGATION")
        aggregated: FLModel = (aggregate_fn or self.aggregate_fn)(results)
        self.event("AFTER_AGGREGATION")
        return aggregated

    def update_model(self, model: FLModel, aggr_result: FLModel) -> FLModel:
        self.event("BEFORE_SHAREABLE_TO_LEARNABLE")
        if self.optimizer is not None:
            aggr_result = self._take_step(model, aggr_result)
        self.engine.note_model(FLModelUtils.update_model(model, aggr_result))
        self.event("AFTER_SHAREABLE_TO_LEARNABLE")
        return model

    def _take_step(self, model: FLModel, mean: FLModel) -> FLModel:
        assert self.optimizer is not None and self.current_round is not None
        current, update = convert_to_arrays(model.params), convert_to_arrays(mean.params)
        if mean.params_type == ParamsType.FULL:
            update = {name: one - current[name] for name, one in update.items()}
        params = self.optimizer.step(self.engine.first_model, self.current_round, current, update, self.optimizer_state)
        return FLModel(params=params, metrics=mean.metrics, meta=mean.meta)


class FedAvg(BaseFedAvg):
    def __init__(self, *arguments: Any, **options: Any):
        self.model = options.pop("model", options.pop("initial_model", None))
        self.aggregator: ModelAggregator | None = options.pop("aggregator", None)
        self.fedprox_mu: float | None = options.pop("fedprox_mu", None)
        self.exclude_vars: str | None = options.pop("exclude_vars", None)
        self.aggregation_weights: dict[str, float] = options.pop("aggregation_weights", None) or {}
        self.save_filename = options.get("save_filename", "FL_global_model.pt")
        super().__init__(*arguments, **options)

    def run(self) -> None:
        model = self.load_model()
        model.total_rounds = self.num_rounds
        for number in range(self.start_round, self.start_round + self.num_rounds):
            self.current_round = model.current_round = number
            self.fl_ctx.set_prop(AppConstants.CURRENT_ROUND, number)
            self.event("ROUND_STARTED")
            self._results: list[FLModel] = []
            if self.aggregator is not None:
                self.aggregator.reset_stats()
            if self.fedprox_mu:
                model.meta[AlgorithmConstants.FEDPROX_MU] = self.fedprox_mu
            self.send_model(
                targets=self.sample_clients(self.num_clients), data=model, callback=self._aggregate_one_result
            )
            model = self.update_model(model, self._get_aggregated_result())
            self.save_model(model)

    def _aggregate_one_result(self, result: FLModel) -> None:
        if self.aggregator is None:
            # A subclass may set these during the job. The trial must see their effect.
            if (factor := self.aggregation_weights.get(result.meta["client_name"])) is not None:
                result.meta[FLMetaKey.NUM_STEPS_CURRENT_ROUND] = factor * (read_steps(result.meta) or 1)
            self._results.append(result)
        else:
            self.aggregator.accept_model(result)

    def _get_aggregated_result(self) -> FLModel:
        """Like FLARE up to 2.6, this calls a subclass's `aggregate` and `aggregate_fn`."""
        results, self._results = self._results, []
        if self.aggregator is None:
            return self.aggregate(results)
        self.event("BEFORE_AGGREGATION")
        aggregated = self.aggregator.aggregate_model()
        self.event("AFTER_AGGREGATION")
        return aggregated


class FedOpt(FedAvg):
    expected_data_kind = "WEIGHT_DIFF"

    def __init__(self, *arguments: Any, **options: Any):
        optimizer = {"path": "torch.optim.SGD", "args": {"lr": 1.0, "momentum": 0.6}}
        scheduler = {"path": "torch.optim.lr_scheduler.CosineAnnealingLR", "args": {"T_max": 3, "eta_min": 0.9}}
        self.optimizer = TorchOptimizer(
            options.pop("optimizer_args", optimizer), options.pop("lr_scheduler_args", scheduler)
        )
        source = options.pop("source_model")
        super().__init__(*arguments, **options)
        self.model = self.model or source


class KerasFedOpt(FedAvg):
    expected_data_kind = "WEIGHT_DIFF"

    def __init__(self, *arguments: Any, **options: Any):
        optimizer = {"path": "tensorflow.keras.optimizers.SGD", "args": {"momentum": 0.6}}
        schedule = {
            "path": "tensorflow.keras.optimizers.schedules.CosineDecay",
            "args": {"initial_learning_rate": 1.0, "decay_steps": None, "alpha": 0.9},
        }
        optimizer, schedule = options.pop("optimizer_args", optimizer), options.pop("lr_scheduler_args", schedule)
        super().__init__(*arguments, **options)
        stated: Any = schedule.get("args") or {}
        if stated.get("decay_steps") is None:
            schedule = {**schedule, "args": {**stated, "decay_steps": self.num_rounds}}
        self.optimizer = KerasOptimizer(optimizer, schedule)


class PTFedOptModelShareableGenerator(FLComponent):
    def __init__(
        self, optimizer_args: Any = None, lr_scheduler_args: Any = None, source_model: Any = "model", **_: Any
    ):
        self.optimizer = TorchOptimizer(optimizer_args or _TORCH_SGD, lr_scheduler_args)


class ScatterAndGather(BaseFedAvg):
    def __init__(self, min_clients: int = 1000, num_rounds: int = 5, start_round: int = 0, **options: Any):
        self.aggregator_id = options.pop("aggregator_id", "aggregator")
        self.shareable_generator_id = options.pop("shareable_generator_id", "shareable_generator")
        super().__init__(min_clients, num_rounds, start_round, **options)

    def run(self) -> None:
        aggregator: Aggregator = self.get_component(self.aggregator_id)
        model = self.load_model()
        for number in range(self.start_round, self.start_round + self.num_rounds):
            self.current_round = model.current_round = number
            self.fl_ctx.set_prop(AppConstants.CURRENT_ROUND, number)
            self.event("ROUND_STARTED")
            for result in self.send_model_and_wait(data=model):
                shareable = FLModelUtils.to_shareable(result)
                shareable.set_header("client_name", result.meta["client_name"])
                aggregator.accept(shareable, self.fl_ctx)
            self.event("BEFORE_AGGREGATION")
            aggregated = FLModelUtils.from_shareable(aggregator.aggregate(self.fl_ctx))
            aggregator.reset(self.fl_ctx)
            self.event("AFTER_AGGREGATION")
            model = self.update_model(model, aggregated)
            self.event("ROUND_DONE")
