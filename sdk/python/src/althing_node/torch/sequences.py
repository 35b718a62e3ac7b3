"""Attention and recurrent layers as explicit matrix products, because PyTorch's fused operations hide them."""

from __future__ import annotations

import math
from typing import Any, Callable, Sequence

import torch
from torch import Tensor
from torch.nn import functional

Linear = Callable[..., Tensor]
"""`linear(inputs, weight, bias)`, and `linear(inputs, weight, bias, first, last)` for some of the weight's rows."""


def attend(
    linear: Linear,
    inputs: Sequence[Tensor],
    heads: int,
    weights: tuple[Any, Any, Any, Any],
    dropout: float,
    masks: Sequence[Tensor | None],
    weights_wanted: bool,
    average: bool,
) -> tuple[Tensor, Tensor | None]:
    """As `torch.nn.functional.multi_head_attention_forward`.

    Args:
        inputs: query, key and value, [steps, records, width].
        weights: and bias of query, key and value together, and of the output.
        masks: of steps, and of each record's keys: what is true, or -inf, is not looked at.
    """
    steps, records, width = inputs[0].shape
    if inputs[0] is inputs[1] and inputs[1] is inputs[2]:
        projected = list(linear(inputs[0], *weights[:2]).chunk(3, -1))
    else:
        projected = [linear(one, *weights[:2], at * width, (at + 1) * width) for at, one in enumerate(inputs)]
    query, key, value = (one.reshape(*one.shape[:2], heads, -1).permute(1, 2, 0, 3) for one in projected)
    mask = _mask_of(masks, query, key)
    fused = getattr(functional, "scaled_dot_product_attention", None)
    shares = None
    if fused is not None and not weights_wanted:
        mixed = fused(query, key, value, mask, dropout)
    else:
        scores = query @ key.transpose(2, 3) / math.sqrt(query.shape[3])
        shares = functional.dropout((scores if mask is None else scores + mask).softmax(-1), dropout)
        mixed = shares @ value
    output = linear(mixed.permute(2, 0, 1, 3).reshape(steps, records, -1), *weights[2:])
    if not weights_wanted or shares is None:
        return output, None
    return output, shares.mean(1) if average else shares


def _mask_of(masks: Sequence[Tensor | None], query: Tensor, key: Tensor) -> Tensor | None:
    records, heads, steps, _ = query.shape
    mask = None
    for one, shape in zip(masks, [(-1, heads, steps, key.shape[2]), (records, 1, 1, key.shape[2])]):
        if one is None:
            continue
        if one.dtype == torch.bool:
            one = torch.zeros_like(one, dtype=query.dtype).masked_fill_(one, -math.inf)
        one = one.to(query.dtype)
        one = one[None, None] if one.dim() == 2 and shape[1] != 1 else one.view(shape)
        mask = one if mask is None else mask + one
    return mask


def _lstm(given: Tensor, kept: Tensor, state: list[Tensor]) -> list[Tensor]:
    enter, forget, candidate, leave = (given + kept).chunk(4, -1)
    cell = forget.sigmoid() * state[1] + enter.sigmoid() * candidate.tanh()
    return [leave.sigmoid() * cell.tanh(), cell]


def _gru(given: Tensor, kept: Tensor, state: list[Tensor]) -> list[Tensor]:
    (reset, update, new), (kept_reset, kept_update, kept_new) = given.chunk(3, -1), kept.chunk(3, -1)
    share = (update + kept_update).sigmoid()
    candidate = (new + (reset + kept_reset).sigmoid() * kept_new).tanh()
    return [candidate + share * (state[0] - candidate)]


CELLS: dict[str, Callable[[Tensor, Tensor, list[Tensor]], list[Tensor]]] = {
    "lstm": _lstm,
    "gru": _gru,
    "rnn_tanh": lambda given, kept, state: [(given + kept).tanh()],
    "rnn_relu": lambda given, kept, state: [(given + kept).relu()],
}


def recur(
    linear: Linear,
    cell: str,
    inputs: Tensor,
    states: Sequence[Tensor],
    weights: Sequence[Any],
    has_bias: bool,
    dropout: float,
    both_ways: bool,
) -> tuple[Tensor, list[Tensor]]:
    """As `torch.lstm`, `torch.gru`, `torch.rnn_tanh` and `torch.rnn_relu`, over [steps, records, width]."""
    each = 4 if has_bias else 2
    directions = 2 if both_ways else 1
    ends: list[list[Tensor]] = []
    for at in range(0, len(weights) // each, directions):
        if at > 0:
            inputs = functional.dropout(inputs, dropout)
        outputs = []
        for direction in range(directions):
            of_inputs, of_state, *biases = weights[(at + direction) * each : (at + direction + 1) * each]
            given = linear(inputs, of_inputs, *biases[:1]).unbind(0)
            state = [one[at + direction] for one in states]
            seen: list[Tensor] = []
            for step in reversed(given) if direction else given:
                state = CELLS[cell](step, linear(state[0], of_state, *biases[1:]), state)
                seen.append(state[0])
            outputs.append(torch.stack(seen[::-1] if direction else seen))
            ends.append(state)
        inputs = torch.cat(outputs, -1)
    return inputs, [torch.stack([end[place] for end in ends]) for place in range(len(states))]
