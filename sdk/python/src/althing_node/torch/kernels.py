"""Temporary settings of the kernels that PyTorch chooses on a GPU."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from typing import Any

import torch
from torch import Tensor, nn
from torch.nn import functional


@contextlib.contextmanager
def multiply_precisely(device: torch.device) -> Iterator[None]:
    """Inside, float32 products ignore the script's autocast and its choice of TF32, which keeps only 10 bits."""
    # PyTorch 2.9 has replaced the second setting, and refuses to read it once the first has been used.
    setting = ("fp32_precision", "ieee") if torch.__version__ >= "2.9" else ("allow_tf32", False)
    without_autocast = torch.autocast("cuda" if device.type == "cuda" else "cpu", enabled=False)
    with _override(torch.backends.cuda.matmul, *setting), without_autocast:
        yield


@contextlib.contextmanager
def make_repeatable(model: nn.Module) -> Iterator[None]:
    """Inside, cuDNN gives the same gradients each time, and the model has gradients in its present mode."""
    cudnn = torch.backends.cudnn
    # cuDNN has no backward pass for a recurrent layer in evaluation mode.
    is_usable = all(layer.training for layer in model.modules() if isinstance(layer, nn.RNNBase))
    with (
        _override(cudnn, "deterministic", True),
        _override(cudnn, "enabled", cudnn.enabled and is_usable),
        mask_attention(),
    ):
        yield


def mask_attention() -> contextlib.AbstractContextManager[None]:
    """Inside, attention always has a mask.

    Hugging Face models leave it out if no text of the batch is padded. PyTorch then takes another kernel, so one short
    text would change how all the others are rounded.
    """
    attend: Any = getattr(functional, "scaled_dot_product_attention", None)
    if attend is None:  # PyTorch 1.13
        return contextlib.nullcontext()

    def attend_with_mask(
        query: Tensor,
        key: Tensor,
        value: Tensor,
        attn_mask: Tensor | None = None,
        dropout_p: float = 0.0,
        is_causal: bool = False,
        **named: Any,
    ) -> Any:
        if attn_mask is not None or query.is_nested or query.dim() != 4:
            return attend(query, key, value, attn_mask, dropout_p, is_causal, **named)
        if named.pop("enable_gqa", False):
            key, value = (one.repeat_interleave(query.shape[1] // one.shape[1], 1) for one in (key, value))
        mask = query.new_ones(query.shape[2], key.shape[2], dtype=torch.bool)
        mask = (mask.tril() if is_causal else mask).expand(len(query), 1, -1, -1)
        return attend(query, key, value, mask, dropout_p, **named)

    # A function mode would miss the layers that a backward pass recomputes.
    return _override(functional, "scaled_dot_product_attention", attend_with_mask)


@contextlib.contextmanager
def _override(owner: object, name: str, value: object) -> Iterator[None]:
    before = getattr(owner, name)
    setattr(owner, name, value)
    try:
        yield
    finally:
        setattr(owner, name, before)
