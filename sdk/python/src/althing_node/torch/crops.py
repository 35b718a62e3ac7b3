"""Datasets whose item is a list of samples from one record, such as the crops of MONAI's `RandCropByPosNegLabeld`.

Such a dataset is collated into one batch of all crops, in which nothing shows whose crop is whose. The script's
functions therefore get the crops of one record at a time, and their values are averaged. The record is sampled,
clipped and counted once, however many crops it has.
"""

from __future__ import annotations

import sys
from collections.abc import Callable, Mapping
from typing import Any

import torch
from torch import Tensor, nn
from torch.utils.data.dataloader import default_collate

from ..isolation import computable
from .batches import Collate, drawn_from, may_draw, moved, read_steadily
from .held_generators import HeldGenerators
from .state import ModelState

Measure = Callable[[nn.Module, Any], Tensor]


def read_crops(records: Any) -> list[Any] | None:
    """Returns the first readable item if it is a list of dictionaries or tuples. No generator advances."""
    held = HeldGenerators() if may_draw(records) else None
    items: list[Any] = []
    computable(len(records), 1, lambda part: items.append(read_steadily(records, int(part[0]), held)))
    is_list = bool(items) and isinstance(items[0], list)
    return items[0] if is_list and all(isinstance(one, Mapping | tuple) for one in items[0]) else None


def gives_loss_per_crop(model: nn.Module, records: Any, losses: Measure, collate: Collate) -> bool:
    """Whether `collate` makes a batch of the crops, and `losses` returns a value for each.

    The crops of one record are doubled, because it may have only one. The model keeps nothing of them.
    """
    crops = read_crops(records)
    if crops is None:
        return False
    state = ModelState(model, model.parameters())
    try:
        with torch.no_grad(), drawn_from(0):
            return bool(losses(model, moved(collate([crops * 2]), next(model.parameters()).device)).numel() > 1)
    except Exception:
        return False
    finally:
        state.restore()


def collate_crops(items: list[Any]) -> Any:
    """Returns one batch of the crops of all items. An item that is not a list is a single crop."""
    crops = [crop for item in items for crop in (item if isinstance(item, list) else [item])]
    # MONAI's function also collates the metadata of its tensors.
    monai_data = sys.modules.get("monai.data")
    return monai_data.list_data_collate(crops) if monai_data else default_collate(crops)


def collate_each_record(collate: Collate) -> Collate:
    """Returns a function that collates items into a list with one batch of crops for each."""
    return lambda items: [collate([item]) for item in items]


def average_crops(measure: Measure) -> Measure:
    """Returns a function from a list of `collate_each_record` to the mean of `measure` for each record."""

    def measure_records(model: nn.Module, batches: list[Any]) -> Tensor:
        values = (torch.as_tensor(measure(model, batch)).as_subclass(Tensor) for batch in batches)
        return torch.stack([(one if one.is_floating_point() else one.double()).mean() for one in values])

    return measure_records
