"""The server optimizers of FLARE's FedOpt (Reddi et al. 2021), which take minus the mean update as the gradient.

Each is rebuilt for every step, from the round and from `state`, so that a restarted process continues exactly.
"""

from __future__ import annotations

import importlib
import warnings
from collections.abc import Mapping
from typing import Any

import numpy

from ..refusal import unsupported
from ..tensors import LAYER_SEPARATOR, Arrays
from .persistors import build_component


class TorchOptimizer:
    """Steps a module's parameters, and adds their mean update to its buffers."""

    def __init__(self, optimizer: Mapping[str, Any], scheduler: Mapping[str, Any] | None):
        self.settings = optimizer, scheduler

    def step(self, model: Any, round: int, current: Arrays, update: Arrays, state: dict[str, Any]) -> Arrays:
        """Returns the next model, and updates `state`, which starts empty."""
        torch = importlib.import_module("torch")
        if not isinstance(model, torch.nn.Module):
            raise unsupported(
                "FedOpt without a PyTorch module", "FedOpt needs the module to distinguish parameters from buffers."
            )
        # Single precision would round differently on processors with and without fused multiply-add.
        names = [name for name, _ in model.named_parameters() if name in current]
        parameters = {name: torch.tensor(current[name], dtype=torch.float64) for name in names}
        optimizer = build_component(self.settings[0], params=list(parameters.values()))
        if self.settings[1] is not None:
            scheduler = build_component(self.settings[1], optimizer=optimizer)
            with warnings.catch_warnings():
                # PyTorch warns of a schedule that advances before the optimizer's first step.
                warnings.simplefilter("ignore")
                for _ in range(round):
                    scheduler.step()

        for name, parameter in parameters.items():
            parameter.grad = -torch.tensor(update[name], dtype=torch.float64)
            kept = state.get(name, {})
            optimizer.state[parameter] = {key: torch.tensor(one, dtype=torch.float64) for key, one in kept.items()}
        optimizer.step()
        for name, parameter in parameters.items():
            kept = optimizer.state[parameter]
            state[name] = {key: numpy.asarray(one, numpy.float32) for key, one in kept.items() if one is not None}
        return {
            name: parameters[name].numpy() if name in parameters else one + update[name]
            for name, one in current.items()
        }


class KerasOptimizer:
    """Steps a model's trainable weights, and adds their mean update to the others."""

    def __init__(self, optimizer: Mapping[str, Any], schedule: Mapping[str, Any]):
        self.settings = optimizer, schedule

    def step(self, model: Any, round: int, current: Arrays, update: Arrays, state: dict[str, Any]) -> Arrays:
        """As :meth:`TorchOptimizer.step`."""
        tensorflow = importlib.import_module("tensorflow")
        trainable = set(map(id, model.trainable_weights))
        names = [
            f"{layer.name}{LAYER_SEPARATOR}{index}"
            for layer in model.layers
            for index, weight in enumerate(layer.weights)
            if id(weight) in trainable
        ]
        with tensorflow.device("CPU"):
            weights = {name: tensorflow.Variable(current[name]) for name in names if name in current}
            optimizer = build_component(self.settings[0], learning_rate=build_component(self.settings[1]))
            optimizer.build(list(weights.values()))
            for index, variable in enumerate(optimizer.variables):
                if str(index) in state:
                    variable.assign(state[str(index)].astype(variable.numpy().dtype))
            optimizer.apply_gradients([(tensorflow.constant(-update[name]), one) for name, one in weights.items()])
        state |= {
            str(index): numpy.asarray(one.numpy(), numpy.float32) for index, one in enumerate(optimizer.variables)
        }
        return {name: weights[name].numpy() if name in weights else one + update[name] for name, one in current.items()}
