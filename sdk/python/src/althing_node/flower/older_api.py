"""Flower's older API: a strategy of `flwr.server.strategy`, and clients with `fit` and `evaluate`."""

from __future__ import annotations

import ast
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from flwr.common import Code, EvaluateIns, FitIns, GetParametersIns, ndarrays_to_parameters, parameters_to_ndarrays
from flwr.server import History, Server, ServerConfig, SimpleClientManager
from flwr.server.strategy import FedAvg

from ..apps import MAX_METRICS, metrics_section
from ..errors import AlthingError
from .arithmetic import require_same_step
from .arrays import Named
from .client import Offer, Reply
from .configs import Config, checked
from .metrics import Means, ServerEvaluation, keys_reached, keys_within, log_evaluation, probe_means, renamed
from .refusals import unsupported
from .round_configs import RoundConfigs
from .site import Site
from .strategies import flower_class, job_sections, require_supported, server_step
from .subclasses import show_aggregate

# The job's name for the loss that `evaluate` returns.
LOSS = "loss"
FIT_PREFIX = "train_"


@dataclass
class OlderOutcome:
    history: Any
    parameters: Any


@dataclass
class _Metrics:
    """The means that the strategy's functions compute, by the job's names, and their own name for each."""

    fit: Means
    evaluate: Means
    own_names: dict[str, str]


class OlderServer:
    """The arguments of `start_server`, with Flower's defaults.

    Raises:
        AlthingError: `trainer.flower_unsupported`, naming the strategy, server or client manager.
    """

    def __init__(self, server: Any, config: Any, strategy: Any, client_manager: Any):
        if server is not None:
            if type(server) is not Server:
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
        self.config = config or ServerConfig()
        require_supported(self.strategy)
        require_same_step(self.strategy)
        self.round_configs = {
            kind: RoundConfigs(option, getattr(self.strategy, option), self.config.num_rounds)
            for kind, option in (("train", "on_fit_config_fn"), ("evaluate", "on_evaluate_config_fn"))
        }

    def offer(self, site: Site, run_config: Config, server_for: Callable[[Config], Any]) -> Offer:
        """Returns what the project states. `server_for` gives the arguments that it has under a job's configuration."""
        if site.takes_messages and not any("fitins" in ast.unparse(source) for source in site.sources):
            raise unsupported(
                "@app.train() with a strategy from flwr.server.strategy",
                "As in Flower, it would get the records of FitIns. Use flwr.serverapp.strategy, or a client_fn.",
            )
        strategy = self.strategy
        job = job_sections(strategy, self.config.num_rounds, self.config.round_timeout)
        configs = {"runConfig": checked(run_config), "trainConfig": self.round_configs["train"].stated}
        metrics = _probe_metrics(strategy, site.sources)
        names = [*metrics_section(metrics.fit)]
        if strategy.fraction_evaluate > 0 and (not site.takes_messages or "evaluate.default" in site.handlers):
            configs["evaluateConfig"] = self.round_configs["evaluate"].stated
            names = [LOSS, *metrics_section(metrics.evaluate), *names]
        if names:
            job["training"]["metrics"] = metrics_section(names[:MAX_METRICS])

        def begin(job_config: Config) -> _Run:
            return _Run(server_for(job_config), site, site.new_context(job_config), metrics)

        return Offer(self._initial_arrays(site, run_config), ["FitIns"], configs, job, begin)

    def _initial_arrays(self, site: Site, run_config: Config) -> Named:
        parameters = self.strategy.initialize_parameters(client_manager=SimpleClientManager())
        if parameters is None and not site.takes_messages:
            parameters = site.call("get_parameters", GetParametersIns({}), 0, site.new_context(run_config)).parameters
        if parameters is None or not parameters.tensors:
            raise unsupported(
                "A project without initial_parameters or get_parameters",
                "A job needs the model's shapes before its first round.",
            )
        return _named(parameters)


class _Run:
    def __init__(self, server: OlderServer, site: Site, context: object, metrics: _Metrics):
        self._strategy, self._round_configs = server.strategy, server.round_configs
        self._site, self._context, self._metrics = site, context, metrics
        self._base = flower_class(self._strategy)
        self._history, self._evaluation = History(), ServerEvaluation()

    def observe(self, server_round: int, arrays: Callable[[], Named]) -> None:
        strategy = self._strategy
        if type(strategy) is self._base and strategy.evaluate_fn is None:
            return

        before = self._settings()
        if server_round > 0:
            show_aggregate(strategy, self._base, server_round, list(arrays().values()))
        self._evaluation.attempt(lambda: self._evaluate(server_round, arrays()))
        if self._settings() != before:
            raise unsupported("A strategy that changes its settings between rounds", "The job has fixed them.")

    def _evaluate(self, server_round: int, arrays: Named) -> None:
        if (evaluated := self._strategy.evaluate(server_round, parameters=_parameters(arrays))) is not None:
            loss, metrics = evaluated
            self._history.add_loss_centralized(server_round, loss)
            self._history.add_metrics_centralized(server_round, metrics)
            log_evaluation(server_round, {**metrics, LOSS: loss})

    def send(self, kind: str, config: Config, arrays: Named) -> Reply:
        server_round, own = config["server-round"], self._round_configs[kind].of_request(config)
        metrics = self._metrics
        if kind == "evaluate":
            result = self._site.call("evaluate", EvaluateIns(_parameters(arrays), own), server_round, self._context)
            if result.status.code == Code.EVALUATE_NOT_IMPLEMENTED:
                return Reply(0, {})
            terms = renamed(result.metrics, metrics.evaluate, metrics.own_names)
            return Reply(_examples(result), {**terms, LOSS: float(result.loss)})

        if "proximal-mu" in config or self._base.__name__ == "FedProx":
            own["proximal_mu"] = float(config.get("proximal-mu", 0))
        result = self._site.call("fit", FitIns(_parameters(arrays), own), server_round, self._context)
        terms = renamed(result.metrics, metrics.fit, metrics.own_names, FIT_PREFIX)
        return Reply(_examples(result), terms, _named(result.parameters))

    def result(self, arrays: Named, means: dict[int, dict[str, float]]) -> OlderOutcome:
        history = self._history
        # The node's round evaluates the model that it starts from.
        for node_round, metrics in sorted(means.items()):
            for name, value in metrics.items():
                entry = {self._metrics.own_names.get(name, name): float(value)}
                if name == LOSS:
                    history.add_loss_distributed(node_round, float(value))
                elif name in self._metrics.fit or (name.startswith(FIT_PREFIX) and name not in self._metrics.evaluate):
                    history.add_metrics_distributed_fit(node_round + 1, entry)
                else:
                    history.add_metrics_distributed(node_round, entry)
        return OlderOutcome(history, _parameters(arrays))

    def _settings(self) -> list[object]:
        options = ("fraction_fit", "fraction_evaluate", "on_fit_config_fn", "on_evaluate_config_fn")
        return [server_step(self._strategy), *(getattr(self._strategy, option) for option in options)]


def _probe_metrics(strategy: Any, sources: list[ast.Module]) -> _Metrics:
    """A job has one name for each metric, so one that is taken gets the prefix `eval_` or `train_`."""
    own_names = {LOSS: LOSS}

    def probe(method: str, prefix: str) -> Means:
        option = f"{method}_metrics_aggregation_fn"
        if (function := getattr(strategy, option)) is None:
            return {}
        means: Means = {}
        found = probe_means(option, function, keys_within(sources, method), keys_reached(sources, method))
        for own, mean in found.items():
            name = own
            while name in own_names:
                name = prefix + name
            means[name], own_names[name] = mean, own
        return means

    evaluate = probe("evaluate", "eval_")
    return _Metrics(probe("fit", FIT_PREFIX), evaluate, own_names)


def _examples(result: Any) -> int:
    if result.status.code != Code.OK:
        raise AlthingError(
            f"The client answered with {result.status.code.name}: {result.status.message}", code="trainer.failed"
        )
    if not result.num_examples >= 0:
        raise unsupported("A reply with a negative num_examples", "It is the weight in the mean.")
    return int(result.num_examples)


def _named(parameters: Any) -> Named:
    try:
        return {str(place): one for place, one in enumerate(parameters_to_ndarrays(parameters))}
    except (ValueError, EOFError) as error:
        raise unsupported(
            "Parameters that are not NumPy arrays", "The node adds up numbers. Use ndarrays_to_parameters."
        ) from error


def _parameters(arrays: Named) -> Any:
    return ndarrays_to_parameters(list(arrays.values()))
