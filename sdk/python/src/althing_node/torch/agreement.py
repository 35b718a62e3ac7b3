"""What ranks check before one of them attaches. Otherwise, one person could hide behind two indices and count twice."""

from __future__ import annotations

import hashlib
import re
from typing import Sequence

import numpy
from torch import nn

from ..errors import AlthingError
from ..packed_digests import words_of
from ..persons import Persons
from ..trainer import digest
from .digests import state_bytes_of
from .ranks import Ranks
from .replica import Replica
from .state import unregistered_tensors

# By name, because not every version of PyTorch has them all.
_COMMUNICATING = {"DistributedDataParallel", "FullyShardedDataParallel", "FSDPModule", "SyncBatchNorm", "DTensor"}
_ADDRESS_OR_DEVICE = re.compile(r"0x[0-9a-fA-F]+|cuda:\d+|GPU \d+")
_REMEDIES = {
    "models": "Build the same model on every rank, and load or seed its frozen parameters, buffers and other tensors.",
    "records": "Pass the whole dataset in the same order on every rank: do not shard or split it, because the node holds out a test set.",
    "persons": "Pass the same `persons` on every rank.",
}


def require_plain(model: nn.Module) -> None:
    """Raises `trainer.ranks_unsupported` for a model that itself exchanges values between ranks."""
    found = _COMMUNICATING & {kind.__name__ for one in (*model.modules(), *model.parameters()) for kind in type(one).__mro__}
    if found:
        raise AlthingError(
            f"{min(found)} exchanges values between ranks before they are clipped. Pass the plain model: `train` divides the work.",
            code="trainer.ranks_unsupported",
        )


def require_same(
    ranks: Ranks, model: nn.Module, trained: Replica, hashes: tuple[Sequence[bytes], Sequence[int]], persons: Persons | None
) -> None:
    """Raises `trainer.ranks_differ` on every rank unless all hold the same. Trainable values come with each request."""
    layers = _ADDRESS_OR_DEVICE.sub("", repr(model)), [one.training for one in model.modules()]
    tensors = {name: digest(state_bytes_of(one)).hex() for name, one in unregistered_tensors(model).items()}
    own = {
        "records": _hash_of(*hashes),
        "persons": None if persons is None else _hash_of(persons.digests, persons.owners),
        "models": (layers, tensors, [str(one.dtype) for one in model.parameters()], trained.layout, trained.buffer_layout, trained.base, trained.unclipped is None),
    }
    with ranks.together():
        held = ranks.gather(own)
    for rank, other in enumerate(held):
        for what in own:
            if other[what] != held[0][what]:
                raise AlthingError(f"Ranks 0 and {rank} have different {what}. {_REMEDIES[what]}", code="trainer.ranks_differ")


def _hash_of(digests: Sequence[bytes], numbers: Sequence[int] | numpy.ndarray) -> list[str]:
    return [hashlib.sha256(values.data).hexdigest() for values in (words_of(digests), numpy.asarray(numbers))]
