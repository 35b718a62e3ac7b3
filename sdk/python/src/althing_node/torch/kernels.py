"""The precision of PyTorch's matrix products."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator

import torch


@contextlib.contextmanager
def multiply_precisely(device: torch.device) -> Iterator[None]:
    """Inside, float32 products ignore the script's autocast and its choice of TF32, which keeps only 10 bits."""
    matmul = torch.backends.cuda.matmul
    # PyTorch 2.9 has replaced the second setting, and refuses to read it once the first has been used.
    name, precise = ("fp32_precision", "ieee") if torch.__version__ >= "2.9" else ("allow_tf32", False)
    before = getattr(matmul, name)
    setattr(matmul, name, precise)
    try:
        with torch.autocast("cuda" if device.type == "cuda" else "cpu", enabled=False):
            yield
    finally:
        setattr(matmul, name, before)
