"""Flower's Message API: `strategy.start()` in the `ServerApp`, and `@app.train()` in the `ClientApp`."""

from __future__ import annotations

import math
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any

from flwr.app import Array, ArrayRecord, ConfigRecord, MetricRecord, RecordDict
from flwr.serverapp.strategy import FedProx, Result
from flwr.serverapp.strategy.strategy_utils import aggregate_metricrecords

from ..apps import metrics_section
from .arrays import Named
from .client import Offer, Reply
from .configs import Config, checked, typed_like
from .metrics import Means, ServerEvaluation, keys_beside, log_evaluation, probe_means, renamed
from .refusals import unsupported
from .site import Site
from .strategies import job_sections, require_supported


@dataclass
class MessageServer:
    """The arguments of `Strategy.start`."""

    strategy: Any
    grid: object
    initial_arrays: ArrayRecord
    num_rounds: int = 3
    timeout: float = 3600
    train_config: Mapping[str, Any] | None = None
    evaluate_config: Mapping[str, Any] | None = None
    evaluate_fn: Callable[[int, ArrayRecord], MetricRecord | None] | None = None

    def __post_init__(self) -> None:
        require_supported(self.strategy)

    def offer(self, site: Site, run_config: Config, server_for: Callable[[Config], Any]) -> Offer:
        """Returns what the app states. `server_for` gives the arguments that it has under a job's configuration."""
        if "train.default" not in site.handlers:
            raise unsupported(
                "strategy.start() with a client that has no @app.train()",
                "As in Flower, a NumPyClient or client_fn needs a strategy from flwr.server.strategy.",
            )
        strategy = self.strategy
        job = job_sections(strategy, self.num_rounds, self.timeout)
        keys = keys_beside([*site.sources, *site.server_sources], strategy.weighted_by_key)
        means = {kind: _means(strategy, f"{kind}_metrics_aggr_fn", keys) for kind in ("train", "evaluate")}
        if metrics := metrics_section({name for one in means.values() for name in one or keys}):
            job["training"]["metrics"] = metrics

        # With a positive weight, the node adds this key from the job.
        proximal = {"proximal-mu": 0.0} if isinstance(strategy, FedProx) and strategy.proximal_mu == 0 else {}
        configs = {"runConfig": checked(run_config), "trainConfig": checked({**(self.train_config or {}), **proximal})}
        if strategy.fraction_evaluate > 0 and "evaluate.default" in site.handlers:
            configs["evaluateConfig"] = checked(self.evaluate_config or {})

        def begin(job_config: Config) -> _Run:
            # All else that the ServerApp passes is in the job.
            server = self if self.evaluate_fn is None else server_for(job_config)
            return _Run(server, site, site.new_context(job_config), configs, means)

        agreed = [strategy.arrayrecord_key, strategy.configrecord_key, strategy.weighted_by_key]
        return Offer(_named(self.initial_arrays), agreed, configs, job, begin)


class _Run:
    def __init__(
        self,
        server: MessageServer,
        site: Site,
        context: object,
        configs: dict[str, Config],
        means: dict[str, Means],
    ):
        self._server, self._site, self._context, self._configs, self._means = server, site, context, configs, means
        self._result, self._evaluation = Result(), ServerEvaluation()
        # The names in each reply, by its kind and the node's round.
        self._names: dict[tuple[str, int], set[str]] = {}

    def observe(self, server_round: int, arrays: Callable[[], Named]) -> None:
        self._evaluation.attempt(lambda: self._evaluate(server_round, arrays))

    def _evaluate(self, server_round: int, arrays: Callable[[], Named]) -> None:
        evaluate = self._server.evaluate_fn
        if evaluate is not None and (metrics := evaluate(server_round, _record(arrays()))) is not None:
            self._result.evaluate_metrics_serverapp[server_round] = metrics
            log_evaluation(server_round, metrics)

    def send(self, kind: str, config: Config, arrays: Named) -> Reply:
        strategy = self._server.strategy
        typed = ConfigRecord(typed_like(config, {"proximal-mu": 0.0, **self._configs.get(f"{kind}Config", {})}))
        content = RecordDict({strategy.arrayrecord_key: _record(arrays), strategy.configrecord_key: typed})
        reply = self._site.exchange(kind, content, config["server-round"], self._context)

        metrics = dict(_only(reply.metric_records, "MetricRecord"))
        weight = metrics.pop(strategy.weighted_by_key, None)
        if not isinstance(weight, (int, float)) or not 0 <= weight < math.inf:
            raise unsupported(
                f"A reply without a non-negative {strategy.weighted_by_key}",
                "The weighted mean needs it in the MetricRecord.",
            )
        terms = renamed(metrics, self._means[kind], {name for one in self._means.values() for name in one})
        self._names[kind, config["server-round"] - (kind == "train")] = set(terms)
        trained = _named(_only(reply.array_records, "ArrayRecord")) if kind == "train" else None
        return Reply(weight, terms, trained, metrics.get("num-examples"))

    def result(self, arrays: Named, means: dict[int, dict[str, float]]) -> Result:
        result = self._result
        result.arrays = _record(arrays)
        # The node's round evaluates the model that it starts from. If both replies use a name, it has that value.
        # Only the rounds that this process took part in tell which reply a name is from.
        for node_round, metrics in means.items():
            for name, value in metrics.items():
                if name in self._names.get(("evaluate", node_round), ()):
                    result.evaluate_metrics_clientapp.setdefault(node_round, MetricRecord())[name] = float(value)
                elif name in self._names.get(("train", node_round), ()):
                    result.train_metrics_clientapp.setdefault(node_round + 1, MetricRecord())[name] = float(value)
        return result


def _means(strategy: Any, option: str, keys: set[str]) -> Means:
    function, weight_key = getattr(strategy, option), strategy.weighted_by_key
    if function is aggregate_metricrecords:
        return {}

    def aggregate(replies: list[tuple[int, Any]]) -> Any:
        records = [MetricRecord({**metrics, weight_key: weight}) for weight, metrics in replies]
        return function([RecordDict({"metrics": one}) for one in records], weight_key)

    return probe_means(option, aggregate, keys, keys)


def _named(record: ArrayRecord) -> Named:
    return {name: one.numpy() for name, one in record.items()}


def _record(arrays: Named) -> ArrayRecord:
    return ArrayRecord({name: Array(one) for name, one in arrays.items()})


def _only(records: Mapping[str, Any], kind: str) -> Any:
    if len(records) != 1:
        raise unsupported(
            f"A reply with {len(records)} of {kind}", "As in Flower's strategies, it must have exactly one."
        )
    return next(iter(records.values()))
