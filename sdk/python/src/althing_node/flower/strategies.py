"""Translates a strategy of either of Flower's APIs to the sections of a job."""

from __future__ import annotations

import logging
from typing import Any

from .refusals import unsupported
from .subclasses import require_only_observing

SUPPORTED = ("FedAvg", "FedAvgM", "FedProx", "FedAdam", "FedYogi", "FedAdagrad")
ADAPTIVE = {"FedAdam": "adam", "FedYogi": "yogi", "FedAdagrad": "adagrad"}
MAX_TIMEOUT_SECONDS = 86_400
# Flower's default for each of the minimum numbers of nodes. No secure sum has fewer.
MIN_NODES = 2
_MINIMUMS = (
    *("min_train_nodes", "min_evaluate_nodes", "min_available_nodes"),
    *("min_fit_clients", "min_evaluate_clients", "min_available_clients"),
)

_log = logging.getLogger("althing_node")


def job_sections(strategy: Any, rounds: int, timeout_seconds: float | None) -> dict[str, Any]:
    """Returns `training` and perhaps `aggregation` and `selection`, and logs the options that the job replaces.

    Raises:
        AlthingError: `trainer.flower_unsupported`, naming the strategy or option.
    """
    require_supported(strategy)
    fraction_name = "fraction_fit" if _is_older(strategy) else "fraction_train"
    fraction = getattr(strategy, fraction_name)
    if fraction <= 0:
        raise unsupported(f"{fraction_name}=0", "A job trains in every round.")

    if 0 < strategy.fraction_evaluate < 1:
        _log.warning(
            "fraction_evaluate=%s: every organization that takes part in a round evaluates.", strategy.fraction_evaluate
        )
    replaced = [option for option in _MINIMUMS if getattr(strategy, option, 0) > MIN_NODES]
    for option in replaced + ([] if getattr(strategy, "accept_failures", True) else ["accept_failures"]):
        _log.warning(
            "%s=%s: the job's aggregation.minimumSurvivors applies instead.", option, getattr(strategy, option)
        )

    sections: dict[str, Any] = {"training": {"rounds": rounds, **server_step(strategy)}}
    if timeout_seconds is not None:
        sections["aggregation"] = {"contributionTimeoutMs": round(1000 * min(timeout_seconds, MAX_TIMEOUT_SECONDS))}
    if fraction < 1:
        _log.warning(
            "%s=%s: each organization is selected with this probability, if enough remain for a sum.",
            fraction_name,
            fraction,
        )
        sections["selection"] = {"strategy": "poisson", "probability": fraction}
    return sections


def flower_class(strategy: object) -> Any:
    """Returns the nearest of Flower's own classes that a strategy is an instance of."""
    kinds = type(strategy).__mro__
    return next((kind for kind in kinds if kind.__module__.startswith("flwr.")), object)


def require_supported(strategy: object) -> None:
    """Refuses code that would take part in the aggregation too, because the node does not run it."""
    advice = f"The node takes the strategy's steps itself, and knows {', '.join(SUPPORTED)}."
    base = flower_class(strategy)
    if base.__name__ not in SUPPORTED:
        raise unsupported(f"The strategy {type(strategy).__name__}", advice)
    for name in vars(strategy):
        if callable(getattr(base, name, None)):
            raise unsupported(f"A strategy with its own {name}", advice)

    if type(strategy) is base:
        return
    if not _is_older(strategy):
        saving = "To save models, use evaluate_fn, or training.keep in the job."
        raise unsupported(f"The strategy {type(strategy).__name__}", f"{advice} {saving}")
    require_only_observing(strategy, base)


def server_step(strategy: Any) -> dict[str, Any]:
    """Returns the keys of `training` that say how the mean update changes the global model."""
    name = flower_class(strategy).__name__
    usual = {"algorithm": "fedavg", "optimizer": "sgd"}
    if name == "FedProx" and strategy.proximal_mu != 0:
        return {**usual, "algorithm": "fedprox", "proximalWeight": strategy.proximal_mu}
    if name == "FedAvgM":
        # Flower's constructor sets server_opt. Without it, the step is FedAvg's, whatever has been assigned since.
        rate, momentum = (strategy.server_learning_rate, strategy.server_momentum) if strategy.server_opt else (1, 0)
        return {**usual, "serverLearningRate": rate, "momentum": momentum}
    if name not in ADAPTIVE:
        return usual

    keys = {"serverLearningRate": strategy.eta, "momentum": strategy.beta_1, "optimizerEpsilon": strategy.tau}
    decay = {} if name == "FedAdagrad" else {"secondMomentDecay": strategy.beta_2}
    return {**usual, **keys, "optimizer": ADAPTIVE[name], **decay}


def _is_older(strategy: object) -> bool:
    return hasattr(flower_class(strategy), "aggregate_fit")
