"""Learning rate factors that keep noise from erasing a pretrained model.

At the node's default rate, noise moves every parameter by about 0.2 over a job. A new layer needs steps of that size,
but a pretrained weight is typically about 0.05. The factors depend only on the initial parameters.
"""

from __future__ import annotations

import math
from collections.abc import Iterable
from typing import Any

from torch import Tensor, nn

# As in the node's trainerDefaults.ts.
NOISE_DISTANCE = 0.2
# Noise may move a pretrained tensor by this share of its root mean square.
TOLERATED_CHANGE = 0.1
# The same for the product of a LoRA adapter's matrices, which changes only some layers (bench/training/fineTuning.py).
TOLERATED_LORA_CHANGE = 0.2
# For a tensor whose scale is unknown, such as one of zeros or an adapter of quantized weights.
USUAL_FACTOR = 0.1
MIN_FACTOR = 0.001


def learning_rate_factors(model: nn.Module, pretrained: Iterable[nn.Module] | None = None) -> dict[str, float]:
    """Returns a factor below 1 for each trainable tensor of a LoRA adapter or a pretrained module, by name.

    Args:
        pretrained: modules of `model`. Defaults to the base of each Hugging Face model that `from_pretrained` loaded.
    """
    if pretrained is None:
        pretrained = [
            one.base_model
            for one in model.modules()
            if hasattr(type(one), "base_model_prefix") and getattr(one, "name_or_path", None)
        ]
    trained = {one: name for name, one in model.named_parameters() if one.requires_grad}

    distances = {one: 0.0 for one, name in trained.items() if "lora_" in name}
    distances |= {
        one: TOLERATED_CHANGE * _scale_of(one) for module in pretrained for one in module.parameters() if one in trained
    }
    for layer in model.modules():
        if isinstance(getattr(layer, "lora_A", None), nn.ModuleDict):
            distances |= _adapter_distances(layer)

    factors = {name: _factor_for(distances[one]) for one, name in trained.items() if one in distances}
    return {name: factor for name, factor in factors.items() if factor < 1}


def _adapter_distances(layer: Any) -> dict[Tensor, float]:
    """For a LoRA layer of PEFT. Noise of size d in both matrices changes each weight by scaling x sqrt(rank) x d^2."""
    change = TOLERATED_LORA_CHANGE * _scale_of(getattr(layer.get_base_layer(), "weight", None))
    return {
        one: math.sqrt(change / (abs(layer.scaling[name]) * math.sqrt(layer.r[name]) or 1))
        for name in layer.lora_A
        for one in (*layer.lora_A[name].parameters(), *layer.lora_B[name].parameters())
    }


def _scale_of(weights: Tensor | None) -> float:
    """The root mean square, or 0 if it is unknown."""
    if weights is None or not weights.is_floating_point():
        return 0
    return float(weights.detach().float().square().mean().sqrt())


def _factor_for(distance: float) -> float:
    return max(MIN_FACTOR, float(f"{distance / NOISE_DISTANCE:.1g}")) if distance > 0 else USUAL_FACTOR
