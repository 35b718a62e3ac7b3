"""Flower's older API: a strategy of `flwr.server.strategy`, and clients with `fit` and `evaluate`."""

from __future__ import annotations

import ast
import functools
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any, ClassVar, NoReturn
from unittest import mock

import flwr.server
from flwr.common import (
    Code,
    EvaluateIns,
    EvaluateRes,
    FitIns,
    FitRes,
    GetParametersIns,
    Parameters,
    Status,
    ndarrays_to_parameters,
    parameters_to_ndarrays,
)
from flwr.server import History, ServerConfig, SimpleClientManager
from flwr.server.strategy import FedAvg

from ..errors import AlthingError
from .arrays import Named
from .configs import Config
from .loops import (
    EVALUATE,
    LOSS_KEY,
    TRAIN,
    Aggregate,
    Ending,
    Exchange,
    Instruction,
    Reply,
    Script,
    Sealed,
    Server,
    Setting,
    convert_once,
    require_equal,
)
from .metrics import TRAIN_PREFIX, JobMetrics, keys_reached, keys_within, log_evaluation
from .refusals import unsupported
from .round_configs import HASH_KEY, hash_configs, show_config
from .site import Site
from .strategies import flower_class

# The job's name for the loss that `evaluate` returns.
LOSS = "loss"
# The client's method for each kind of message.
_METHODS = {TRAIN: "fit", EVALUATE: "evaluate"}


@dataclass
class OlderOutcome:
    history: Any
    parameters: Any


class OlderServer(Server):
    """The arguments of `start_server`, with Flower's defaults.

    Raises:
        AlthingError: `trainer.flower_unsupported`, naming the server or client manager.
    """

    STRATEGIES, FRACTION, PROXIMAL_KEY = "flwr.server.strategy", "fraction_fit", "proximal_mu"
    AGGREGATIONS: ClassVar = {TRAIN: "aggregate_fit", EVALUATE: "aggregate_evaluate"}
    METRIC_FUNCTIONS: ClassVar = {TRAIN: "fit_metrics_aggregation_fn", EVALUATE: "evaluate_metrics_aggregation_fn"}

    def __init__(self, server: Any, config: Any, strategy: Any, client_manager: Any):
        if server is not None:
            if type(server) is not flwr.server.Server:
                raise unsupported(f"The server {type(server).__name__}", "The node runs the rounds itself.")
            strategy, client_manager = server.strategy, server.client_manager()
        if client_manager is not None and type(client_manager) is not SimpleClientManager:
            raise unsupported(
                f"The client manager {type(client_manager).__name__}",
                "The job's `selection` chooses the organizations.",
            )
        if config is not None and not isinstance(config, ServerConfig):
            raise unsupported(f"A {type(config).__name__} as the server's config", "As in Flower, pass a ServerConfig.")

        self.strategy = FedAvg() if strategy is None else strategy
        config = config or ServerConfig()
        self.rounds, self.timeout_seconds = config.num_rounds, config.round_timeout

    def read_initial(self, site: Site, run_config: Config) -> Named:
        parameters = self.strategy.initialize_parameters(client_manager=_ClientManager(self.count_nodes(2)))
        if parameters is None and not site.takes_messages:
            parameters = site.call("get_parameters", GetParametersIns({}), 0, site.new_context(run_config)).parameters
        if parameters is None or not parameters.tensors:
            raise unsupported(
                "A project without initial_parameters or get_parameters",
                "A job needs the model's shapes before its first round.",
            )
        return _named(parameters)

    def read_configs(self) -> dict[str, Config]:
        return {}

    def list_agreed(self) -> list[str]:
        return ["FitIns"]

    def can_evaluate(self, site: Site) -> bool:
        if site.takes_messages and not any("fitins" in ast.unparse(source) for source in site.sources):
            raise unsupported(
                "@app.train() with a strategy from flwr.server.strategy",
                "As in Flower, it would get the records of FitIns. Use flwr.serverapp.strategy, or a client_fn.",
            )
        return not site.takes_messages or "evaluate.default" in site.handlers

    def state_config(self, kind: str, configs: list[Config]) -> Config:
        # The job has FedProx's weight in a key of its own.
        if flower_class(self.strategy).__name__ == "FedProx" and kind == TRAIN and not self.overrides("configure_fit"):
            configs = [{key: value for key, value in one.items() if key != self.PROXIMAL_KEY} for one in configs]
        if getattr(self.strategy, f"on_{_METHODS[kind]}_config_fn", None) is None and not any(configs):
            return {}
        return {**show_config((configs or [{}])[0]), HASH_KEY: hash_configs(configs)}

    def probe_metrics(self, site: Site) -> JobMetrics:
        """A job has one name for each metric, so one that is taken gets the prefix `eval_` or `train_`."""
        keys = {kind: keys_within(site.sources, method) for kind, method in _METHODS.items()}
        possible = {kind: keys_reached(site.sources, method) for kind, method in _METHODS.items()}
        metrics = JobMetrics(keys, possible, TRAIN_PREFIX, LOSS, own_names={LOSS: LOSS_KEY})
        for kind, prefix in ((EVALUATE, "eval_"), (TRAIN, TRAIN_PREFIX)):
            option = self.METRIC_FUNCTIONS[kind]
            function = getattr(self.strategy, option, None)
            for own, mean in ({} if function is None else metrics.probe(kind, option, function)).items():
                name = own
                while name in metrics.own_names:
                    name = prefix + name
                metrics.means[kind][name], metrics.own_names[name] = mean, own
        return metrics

    def play(self, script: Script, setting: Setting) -> Ending:
        return _Loop(self, script, setting).run()

    def ask_client(self, site: Site, context: object, exchange: Exchange, flags: set[str]) -> Reply:
        contents = _parameters(exchange.read_arrays()), dict(exchange.instruction.config)
        if exchange.kind == TRAIN:
            result = site.call("fit", FitIns(*contents), exchange.number, context)
            return Reply(_examples(result), result.metrics, _named(result.parameters))

        result = site.call("evaluate", EvaluateIns(*contents), exchange.number, context)
        if result.status.code == Code.EVALUATE_NOT_IMPLEMENTED:
            return Reply(0, {})
        return Reply(_examples(result), result.metrics, loss=float(result.loss))

    def read_aggregate(self, kind: str, result: Any) -> Aggregate:
        first, metrics = result or (None, None)
        if first is None:
            return Aggregate(None, dict(metrics or {}))
        if kind == TRAIN:
            return Aggregate(_named(first), dict(metrics or {}))
        return Aggregate(None, {**(metrics or {}), LOSS_KEY: first})

    def pack_metrics(self, metrics: dict[str, float]) -> Any:
        return dict(metrics)

    def complete(self, ending: Ending, model: Named, missed: Mapping[tuple[str, int], dict[str, float]]) -> Any:
        history = ending.result or History()
        for (kind, number), means in missed.items():
            _add_to_history(history, kind, number, dict(means))
        for curve in (
            history.losses_distributed,
            *history.metrics_distributed.values(),
            *history.metrics_distributed_fit.values(),
        ):
            curve.sort(key=lambda point: point[0])
        return OlderOutcome(history, _parameters(model))


class _Loop:
    """Calls a strategy in the order of Flower's `Server.fit`."""

    def __init__(self, server: OlderServer, script: Script, setting: Setting):
        self._server, self._strategy, self._script, self._rounds = server, server.strategy, script, setting.rounds
        self._manager = _ClientManager(server.count_nodes(setting.clients))
        self._parameters, self._history = _parameters(setting.initial), History()

    def run(self) -> Ending:
        self._evaluate_centrally(0)
        for number in range(1, self._rounds + 1):
            self._exchange(TRAIN, number)
            self._evaluate_centrally(number)
            self._exchange(EVALUATE, number)
        return Ending(self._history, _named(self._parameters))

    def _exchange(self, kind: str, number: int) -> None:
        configure = getattr(self._strategy, f"configure_{_METHODS[kind]}")
        messages = configure(server_round=number, parameters=self._parameters, client_manager=self._manager)
        if not messages:
            return
        _, first = require_equal(messages, lambda one: (one[1].parameters.tensors, repr(one[1].config)))
        read_arrays = functools.partial(_named, first.parameters)
        own = self._script.answer(Exchange(kind, number, Instruction(dict(first.config)), read_arrays, len(messages)))

        def call(replies: list[Reply] | None) -> Aggregate:
            results: Any = _pack_replies(kind, replies or own, [proxy for proxy, _ in messages])
            if kind == TRAIN and self._script.is_sealed:
                results = Sealed(results)
            aggregate = getattr(self._strategy, self._server.AGGREGATIONS[kind])
            return self._server.read_aggregate(kind, aggregate(number, results, []))

        result = self._script.aggregate(kind, call)
        if result.model is not None:
            self._parameters = _parameters(result.model)
        _add_to_history(self._history, kind, number, result.metrics or {})

    def _evaluate_centrally(self, number: int) -> None:
        strategy = self._strategy

        def call() -> Any:
            if (evaluated := strategy.evaluate(number, parameters=self._parameters)) is not None:
                loss, metrics = evaluated
                self._history.add_loss_centralized(number, loss)
                self._history.add_metrics_centralized(number, metrics)
                log_evaluation(number, {**metrics, LOSS: loss})

        def invent(metrics: Mapping[str, Any]) -> None:
            # An evaluation of the strategy's own would take too long for a trial.
            if getattr(strategy, "evaluate_fn", None) is not None:
                with mock.patch.object(strategy, "evaluate_fn", lambda *_, **__: (metrics[LOSS], metrics)):
                    strategy.evaluate(number, parameters=self._parameters)

        self._script.evaluate(number, call, invent)


class _Proxy:
    """A client that does not exist."""

    def __init__(self, node_id: int):
        self.node_id, self.cid, self.properties = node_id, str(node_id), dict[str, Any]()

    def _refuse(self, *_: Any, **__: Any) -> NoReturn:
        raise unsupported(
            "A strategy that calls a client directly", "An individual organization's reply is never visible."
        )

    get_properties = get_parameters = fit = evaluate = _refuse


class _ClientManager(SimpleClientManager):  # type: ignore[misc]
    """Has as many clients as a strategy waits for."""

    def __init__(self, count: int):
        super().__init__()
        self.wait_for(count)

    def wait_for(self, num_clients: int, timeout: int = 0) -> bool:
        self.clients.update({str(at): _Proxy(at) for at in range(len(self.clients), num_clients)})
        return True

    def sample(self, num_clients: int, min_num_clients: int | None = None, criterion: object = None) -> list[Any]:
        """Ignores the criterion, because the job selects the organizations."""
        self.wait_for(num_clients)
        return list(self.clients.values())[:num_clients]


def _pack_replies(kind: str, replies: list[Reply], proxies: list[Any]) -> list[tuple[Any, Any]]:
    status, results = Status(Code.OK, ""), []
    for place, (reply, model) in enumerate(zip(replies, convert_once(replies, _parameters), strict=True)):
        if kind == TRAIN and model is not None:
            result = FitRes(status, Parameters(list(model.tensors), model.tensor_type), reply.weight, reply.metrics)
        else:
            result = EvaluateRes(status, reply.loss, reply.weight, reply.metrics)
        results.append((proxies[place] if place < len(proxies) else _Proxy(10_000 + place), result))
    return results


def _add_to_history(history: Any, kind: str, number: int, metrics: dict[str, Any]) -> None:
    if kind == TRAIN:
        history.add_metrics_distributed_fit(number, metrics)
        return
    if (loss := metrics.pop(LOSS_KEY, None)) is not None:
        history.add_loss_distributed(number, loss)
    history.add_metrics_distributed(number, metrics)


def _examples(result: Any) -> int:
    if result.status.code != Code.OK:
        raise AlthingError(
            f"The client answered with {result.status.code.name}: {result.status.message}", code="trainer.failed"
        )
    if not result.num_examples >= 0:
        raise unsupported("A reply with a negative num_examples", "num_examples is the reply's weight in the mean.")
    return int(result.num_examples)


def _named(parameters: Any) -> Named:
    try:
        return {str(place): one for place, one in enumerate(parameters_to_ndarrays(parameters))}
    except (ValueError, EOFError) as error:
        raise unsupported(
            "Parameters that are not NumPy arrays",
            "The node can only aggregate numeric arrays. Use ndarrays_to_parameters.",
        ) from error


def _parameters(arrays: Named) -> Any:
    return ndarrays_to_parameters(list(arrays.values()))
