"""Federated training of PyTorch models, and loading of trained models into PyTorch."""

from ..extras import require

require("torch", "torch")

from .models import build_model, load_model
from .training import train

__all__ = ["build_model", "load_model", "train"]
