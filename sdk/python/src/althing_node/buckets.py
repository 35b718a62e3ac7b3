"""The public buckets of codes, as docs/reference/data-formats.md defines them."""

from __future__ import annotations

import re

BUCKET_BITS = 12
BUCKETS = 2**BUCKET_BITS
NUMBER_MODULUS = 4093

_NAME = re.compile(r"#(?:[0-3]\d{3}|40[0-8]\d|409[0-5])", re.ASCII)
_WORD = 0xFFFFFFFF


def bucket_of_key(key: str) -> int:
    """Returns the bucket of a normalized text. A bucket's name, such as #0123, stands for that bucket."""
    return int(key[1:]) if _NAME.fullmatch(key) else _murmur3(key.encode()) % BUCKETS


def _murmur3(data: bytes) -> int:
    """MurmurHash3 in its x86 32-bit form with seed 0. The package has no required dependency that offers it."""
    state = 0
    for at in range(0, len(data), 4):
        state ^= _rotated(int.from_bytes(data[at : at + 4], "little") * 0xCC9E2D51 & _WORD, 15) * 0x1B873593 & _WORD
        if at + 4 <= len(data):
            state = (_rotated(state, 13) * 5 + 0xE6546B64) & _WORD

    state ^= len(data)
    state = (state ^ state >> 16) * 0x85EBCA6B & _WORD
    state = (state ^ state >> 13) * 0xC2B2AE35 & _WORD
    return state ^ state >> 16


def _rotated(word: int, bits: int) -> int:
    return (word << bits | word >> 32 - bits) & _WORD
