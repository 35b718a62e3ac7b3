"""Translates a strategy of either of Flower's APIs to the sections of a job."""

from __future__ import annotations

import logging
from typing import Any

import numpy
from flwr.common import Parameters, ndarrays_to_parameters

from .arrays import Named
from .refusals import unsupported

# The strategies whose steps the node has.
KNOWN = ("FedAvg", "FedAvgM", "FedProx", "FedAdam", "FedYogi", "FedAdagrad")
ADAPTIVE = {"FedAdam": "adam", "FedYogi": "yogi", "FedAdagrad": "adagrad"}
_AVERAGING = {"algorithm": "fedavg", "optimizer": "sgd"}
MAX_TIMEOUT_SECONDS = 86_400
# Flower's default for each of the minimum numbers of nodes. No secure sum has fewer.
MIN_NODES = 2
MINIMUMS = (
    *("min_train_nodes", "min_evaluate_nodes", "min_available_nodes"),
    *("min_fit_clients", "min_evaluate_clients", "min_available_clients"),
)

_log = logging.getLogger("althing_node")


def job_sections(strategy: Any, rounds: int, timeout_seconds: float | None, memory: int | None) -> dict[str, Any]:
    """Returns `training` and perhaps `aggregation` and `selection`, and logs the options that the job replaces.

    Args:
        memory: how many values the strategy keeps if it takes the step itself, and None if the node does.
    """
    fraction_name = "fraction_fit" if hasattr(strategy, "aggregate_fit") else "fraction_train"
    fraction = getattr(strategy, fraction_name, 1)
    if 0 < getattr(strategy, "fraction_evaluate", 1) < 1:
        _log.warning(
            "fraction_evaluate=%s: every organization that takes part in a round evaluates.", strategy.fraction_evaluate
        )
    replaced = [option for option in MINIMUMS if getattr(strategy, option, 0) > MIN_NODES]
    for option in replaced + ([] if getattr(strategy, "accept_failures", True) else ["accept_failures"]):
        _log.warning(
            "%s=%s: the job's aggregation.minimumSurvivors applies instead.", option, getattr(strategy, option)
        )

    step = server_step(strategy) if memory is None else {**_AVERAGING, "serverStep": {"memory": memory}}
    sections: dict[str, Any] = {"training": {"rounds": rounds, **step}}
    if timeout_seconds is not None:
        sections["aggregation"] = {"contributionTimeoutMs": round(1000 * min(timeout_seconds, MAX_TIMEOUT_SECONDS))}
    if 0 < fraction < 1:
        _log.warning(
            "%s=%s: each organization is selected with this probability, provided that enough remain for secure "
            "aggregation.",
            fraction_name,
            fraction,
        )
        sections["selection"] = {"strategy": "poisson", "probability": fraction}
    return sections


def flower_class(strategy: object) -> Any:
    """Returns the nearest of Flower's own classes that a strategy is an instance of."""
    kinds = type(strategy).__mro__
    return next((kind for kind in kinds if kind.__module__.startswith("flwr.")), object)


def refuse_privacy_wrapper(strategy: object) -> None:
    """Refuses Flower's wrappers for central differential privacy, and strategies that train no client."""
    if flower_class(strategy).__name__.startswith(("DifferentialPrivacy", "DPFedAvg")):
        raise unsupported(
            f"The strategy {type(strategy).__name__}",
            "Its privacy guarantee relies on a server that adds secret noise, and here every member sees the exact "
            "mean. For differential privacy, use althing_node.torch.train, or LocalDpMod in the client.",
        )
    for option in ("fraction_fit", "fraction_train"):
        if getattr(strategy, option, 1) <= 0:
            raise unsupported(f"{option}=0", "A job trains in every round.")


def adopt_initial(strategy: object, own: Named, initial: Named) -> None:
    """Replaces the copies of this process's initial model in a strategy's attributes with the job's."""
    if initial is own:
        return

    def is_own(arrays: Any) -> bool:
        return len(arrays) == len(own) and all(map(numpy.array_equal, arrays, own.values()))

    copies = [one.copy() for one in initial.values()]
    for name, value in list(vars(strategy).items()):
        if isinstance(value, Parameters) and value.tensors == ndarrays_to_parameters(list(own.values())).tensors:
            setattr(strategy, name, ndarrays_to_parameters(copies))
        elif isinstance(value, list) and is_own(value):
            setattr(strategy, name, [one.copy() for one in copies])
        elif isinstance(value, dict) and is_own(list(value.values())):
            setattr(strategy, name, dict(zip(value, copies, strict=False)))
        elif hasattr(value, "to_numpy_ndarrays") and is_own(value.to_numpy_ndarrays()):
            value.update(zip(list(value), type(value)(copies).values(), strict=False))
        elif hasattr(value, "named_parameters"):
            tensors = list(value.state_dict().values())
            for tensor, array in zip(tensors, copies, strict=True) if is_own([t.cpu() for t in tensors]) else ():
                tensor.copy_(tensor.new_tensor(array))


def server_step(strategy: Any) -> dict[str, Any]:
    """Returns the keys of `training` that say how the mean update changes the global model."""
    name = flower_class(strategy).__name__
    usual = dict(_AVERAGING)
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


def compute_node_step(step: dict[str, Any], server_round: int, update: Any, moments: Any) -> Any:
    """Returns the change of the model, as `asInFlower` in the node's loopRound.ts has it. Updates `moments`."""
    rule, rate, momentum = step["optimizer"], step.get("serverLearningRate", 1), step.get("momentum", 0)
    mean, squares = moments
    if rule == "sgd":
        mean[:] = momentum * mean + update
        return rate * mean

    decay = step.get("secondMomentDecay", 0)
    mean[:] = momentum * mean + (1 - momentum) * update
    if rule == "adam":
        squares[:] = decay * squares + (1 - decay) * update**2
        rate *= numpy.sqrt(1 - decay ** (server_round + 1)) / (1 - momentum ** (server_round + 1))
    elif rule == "yogi":
        squares -= (1 - decay) * numpy.sign(squares - update**2) * update**2
    else:
        squares += update**2
    return rate * mean / (numpy.sqrt(squares) + step["optimizerEpsilon"])
