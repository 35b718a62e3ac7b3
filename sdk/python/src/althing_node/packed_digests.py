"""Record digests in one buffer. As separate objects, 100 million would take more than 20 GB."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any, Sequence

import numpy

DIGEST_BYTES = 32


@dataclass
class PackedDigests(Sequence[bytes]):
    """A sequence of 32-byte digests, stored one after the other in `data`."""

    data: bytearray = field(default_factory=bytearray, repr=False)
    former: PackedDigests | None = field(default=None, repr=False, compare=False)
    """The digests that earlier releases computed for the same records, if they differ."""

    def __len__(self) -> int:
        return len(self.data) // DIGEST_BYTES

    def __getitem__(self, index: Any) -> Any:
        at = range(0, len(self.data), DIGEST_BYTES)[index]
        return bytes(self.data[at : at + DIGEST_BYTES])


def words_of(digests: Sequence[bytes]) -> numpy.ndarray:
    """Returns the digests as one uint32 vector, with 8 words for each. Packed digests are not copied."""
    return numpy.frombuffer(digests.data if isinstance(digests, PackedDigests) else b"".join(digests), numpy.dtype("<u4"))
