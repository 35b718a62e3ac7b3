"""The loss of `nvflare.app_opt.pt.fedproxloss`."""

from __future__ import annotations

from typing import Any

import torch


class PTFedProxLoss(torch.nn.Module):  # type: ignore[misc]
    """FedProx's term (Li et al. 2020): mu / 2 times the squared distance between two modules' parameters."""

    def __init__(self, mu: float = 0.01):
        super().__init__()
        if mu < 0:
            raise ValueError("mu must not be negative.")
        self.mu = mu

    def forward(self, input: torch.nn.Module, target: torch.nn.Module) -> Any:
        pairs = zip(input.parameters(), target.parameters(), strict=True)
        return sum(self.mu / 2 * (own - other).square().sum() for own, other in pairs)
