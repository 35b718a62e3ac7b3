"""Federated training of PyTorch models, and loading of trained models into PyTorch."""

from ..extras import require

require("torch", "torch")

from .models import build_model, load_model
from .training import train
from .weights import load_weights

__all__ = ["build_model", "load_model", "load_weights", "train"]
