"""Translates a Flower strategy to the sections of a job."""

from __future__ import annotations

import logging
from typing import Any

from flwr.serverapp.strategy import FedAdagrad, FedAdam, FedAvg, FedAvgM, FedProx, FedYogi
from flwr.serverapp.strategy.strategy_utils import aggregate_metricrecords

from ..errors import AlthingError

SUPPORTED = (FedAvg, FedAvgM, FedProx, FedAdam, FedYogi, FedAdagrad)
MAX_TIMEOUT_SECONDS = 86_400
# Flower's default for each of the minimum numbers of nodes. No secure sum has fewer.
MIN_NODES = 2

_log = logging.getLogger("althing_node")


def unsupported(what: str, advice: str) -> AlthingError:
    return AlthingError(f"{what} is not supported. {advice}", code="trainer.flower_unsupported")


def job_sections(strategy: Any, rounds: int, timeout_seconds: float) -> dict[str, Any]:
    """Returns `training`, `aggregation` and perhaps `selection`, and logs the options that the job replaces.

    Raises:
        AlthingError: `trainer.flower_unsupported`, naming the strategy or option.
    """
    require_supported(strategy)
    if strategy.fraction_train <= 0:
        raise unsupported("fraction_train=0", "A job trains in every round.")
    for option in ("train_metrics_aggr_fn", "evaluate_metrics_aggr_fn"):
        if getattr(strategy, option) is not aggregate_metricrecords:
            raise unsupported(
                option, "It needs each organization's metrics, and secure aggregation reveals only their weighted mean."
            )

    if 0 < strategy.fraction_evaluate < 1:
        _log.warning(
            "fraction_evaluate=%s: every organization that takes part in a round evaluates.", strategy.fraction_evaluate
        )
    for option in ("min_train_nodes", "min_evaluate_nodes", "min_available_nodes"):
        if getattr(strategy, option) > MIN_NODES:
            _log.warning(
                "%s=%s: the job's aggregation.minimumSurvivors applies instead.", option, getattr(strategy, option)
            )

    sections: dict[str, Any] = {
        "training": {"algorithm": "fedavg", "rounds": rounds, "optimizer": "sgd", **_server_step(strategy)},
        "aggregation": {"contributionTimeoutMs": round(1000 * min(timeout_seconds, MAX_TIMEOUT_SECONDS))},
    }
    if strategy.fraction_train < 1:
        _log.warning(
            "fraction_train=%s: each organization is selected with this probability, if enough remain for a sum.",
            strategy.fraction_train,
        )
        sections["selection"] = {"strategy": "poisson", "probability": strategy.fraction_train}
    return sections


def require_supported(strategy: object) -> None:
    """Refuses subclasses and replaced methods too, because the node does not run their code."""
    advice = f"The node takes the strategy's steps itself, and knows {', '.join(one.__name__ for one in SUPPORTED)}."
    if type(strategy) not in SUPPORTED:
        raise unsupported(f"The strategy {type(strategy).__name__}", advice)
    for name in vars(strategy):
        if callable(getattr(type(strategy), name, None)):
            raise unsupported(f"A strategy with its own {name}", advice)


def _server_step(strategy: Any) -> dict[str, Any]:
    if isinstance(strategy, FedProx) and strategy.proximal_mu != 0:
        return {"algorithm": "fedprox", "proximalWeight": strategy.proximal_mu}
    if isinstance(strategy, FedAvgM):
        return {"serverLearningRate": strategy.server_learning_rate, "momentum": strategy.server_momentum}
    if not isinstance(strategy, (FedAdam, FedYogi, FedAdagrad)):
        return {}

    keys = {"serverLearningRate": strategy.eta, "momentum": strategy.beta_1, "optimizerEpsilon": strategy.tau}
    if isinstance(strategy, FedAdagrad):
        return {**keys, "optimizer": "adagrad"}
    return {
        **keys,
        "optimizer": "adam" if isinstance(strategy, FedAdam) else "yogi",
        "secondMomentDecay": strategy.beta_2,
    }
