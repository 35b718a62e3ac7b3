"""Recognizes the rows of a dataset of tensors in a model's inputs, however they were indexed, batched or moved."""

from __future__ import annotations

import math
from typing import Any

import numpy
import torch
from torch import Tensor
from torch.utils.data import Subset, TensorDataset

# A fingerprint covers this many of a row's values, evenly spaced.
MAX_VALUES = 256
ROWS_AT_ONCE = 4096
# With more repeats, augmented or generated inputs could equal test records by chance.
MIN_DISTINCT_SHARE = 0.95
# Rows of fewer integers are IDs or classes, which negative sampling draws at random.
MIN_INTEGER_VALUES = 4
# A loop is suspect if this many test rows are among its inputs, and they make up this share of the distinct inputs.
MIN_MATCHES = 3
MIN_MATCH_SHARE = 0.03

_FACTORS = numpy.random.default_rng(0).integers(2**62, size=MAX_VALUES) * 2 + 1


def fingerprint_rows(rows: Tensor) -> numpy.ndarray:
    """Returns a 64-bit hash of each row's values in single precision."""
    flat = rows.detach().reshape(len(rows), -1)
    values = flat[:, :: max(1, math.ceil(flat.shape[1] / MAX_VALUES))].float().cpu().contiguous().numpy()
    return numpy.asarray(values.view(numpy.int32) @ _FACTORS[: values.shape[1]])


class RowFingerprints:
    """The fingerprints of the tensors in a `TensorDataset` or in a list of tuples. Other datasets have none."""

    def __init__(self, records: Any):
        columns = _fingerprint_columns(records)
        self._columns = [one for one in columns if len(numpy.unique(one)) >= MIN_DISTINCT_SHARE * len(one)]

    def includes_withheld(self, seen: numpy.ndarray, is_withheld: numpy.ndarray) -> bool:
        """Whether more of the distinct fingerprints in `seen` belong to withheld records than chance explains."""
        for column in self._columns:
            matches = numpy.isin(seen, numpy.setdiff1d(column[is_withheld], column[~is_withheld])).sum()
            if matches >= max(MIN_MATCHES, MIN_MATCH_SHARE * len(seen)):
                return True
        return False


def _fingerprint_columns(records: Any) -> list[numpy.ndarray]:
    if type(records) is Subset:
        return [one[numpy.asarray(records.indices, numpy.int64)] for one in _fingerprint_columns(records.dataset)]
    if type(records) is TensorDataset:
        tensors = [one for one in records.tensors if _is_telling(one[0])]
        return [numpy.concatenate([fingerprint_rows(part) for part in one.split(ROWS_AT_ONCE)]) for one in tensors]
    if type(records) is not list or not all(isinstance(item, tuple | list) and item for item in records):
        return []

    inputs = [item[0] for item in records]
    if not all(isinstance(one, Tensor) and _is_telling(one) for one in inputs):
        return []
    return [numpy.concatenate([fingerprint_rows(one[None]) for one in inputs])]


def _is_telling(row: Tensor) -> bool:
    if row.layout != torch.strided or row.is_complex():
        return False
    return bool(row.numel() >= (1 if row.is_floating_point() else MIN_INTEGER_VALUES))
