"""Compares the arithmetic of the installed `flwr.server.strategy` with the node's, on invented replies."""

from __future__ import annotations

import inspect
import logging
from typing import Any
from unittest import mock

import numpy
from flwr.common import Code, FitRes, Status, ndarrays_to_parameters, parameters_to_ndarrays

from . import INSTALLED_VERSION, SUPPORTED_VERSION
from .refusals import unsupported
from .strategies import flower_class, server_step

_OPTIONS = ("server_learning_rate", "server_momentum", "proximal_mu", "eta", "beta_1", "beta_2", "tau")
_WEIGHTS = (3, 170, 41)
_ROUNDS = 4
# Updates far above and below any usual tau.
_SIZES = numpy.array([10, 1, 1e-2, 1e-4, 1e-6, 1e-9])


def require_same_step(strategy: Any) -> None:
    """Refuses a strategy whose class takes another step in this version than the node does."""
    kind, step = flower_class(strategy), server_step(strategy)
    accepted = inspect.signature(kind).parameters
    model = numpy.zeros(len(_SIZES))
    fresh = kind(
        initial_parameters=ndarrays_to_parameters([model]),
        **{name: getattr(strategy, name) for name in _OPTIONS if name in accepted},
    )
    if "momentum" in step and hasattr(fresh, "beta_1"):
        # FedAdagrad takes no beta_1, but a project may have set it.
        fresh.beta_1 = strategy.beta_1
    if hasattr(fresh, "server_opt"):
        fresh.server_opt = strategy.server_opt

    random, moments = numpy.random.default_rng(0), numpy.zeros((2, len(model)))
    for server_round in range(1, _ROUNDS + 1):
        updates = random.normal(size=(len(_WEIGHTS), len(model))) * _SIZES
        results = [
            (None, FitRes(Status(Code.OK, ""), ndarrays_to_parameters([model + update]), weight, {}))
            for update, weight in zip(updates, _WEIGHTS, strict=True)
        ]
        with mock.patch.object(logging.getLogger("flwr"), "disabled", True):
            (found,) = parameters_to_ndarrays(fresh.aggregate_fit(server_round, results, [])[0])

        wanted = _node_step(step, server_round, numpy.average(updates, 0, _WEIGHTS), moments)
        if not numpy.allclose(found - model, wanted, rtol=1e-4, atol=1e-12):
            raise unsupported(
                f"{kind.__name__} of flwr {INSTALLED_VERSION}",
                f"Its step differs from the node's, which is that of flwr {SUPPORTED_VERSION}. "
                "Install that version, or choose another strategy.",
            )
        model = found


def _node_step(step: dict[str, Any], server_round: int, update: Any, moments: Any) -> Any:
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
