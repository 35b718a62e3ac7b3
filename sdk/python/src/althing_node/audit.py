"""Verifies an exported audit log, or one entry's inclusion proof, offline.

    python3 audit.py BUNDLE --policy POLICY [--known CHECKPOINT ...] [--cosigned-since TIME] [--partial]

This file depends only on Python 3.10, so an auditor can review it in full and run it anywhere. It shares no code
with `althing audit verify`, and reports the same error code for every file. See
docs/how-to/verify-the-audit-log.md.
"""

from __future__ import annotations

import argparse
import base64
import io
import re
import sys
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime, timezone
from hashlib import sha256, sha512
from pathlib import Path
from typing import BinaryIO

__all__ = ["Flaw", "Policy", "Verified", "verify"]

_MAX_PART_BYTES = 2**21  # of a bundle's header, a proof, a line
_MAX_SIGNATURES = 1024
_LATEST_SECONDS = 253_402_300_799  # the end of the year 9999
_SIGNATURE_TYPES = {"log": b"\x01", "witness": b"\x04"}
_KEY_NAME = re.compile(r"[^\s+]+")


class Flaw(Exception):
    """The reason why verification failed. `code` is stable, for example `audit.altered`."""

    def __init__(self, reason: str, message: str) -> None:
        super().__init__(message)
        self.code = f"audit.{reason}"


def _require(condition: object, otherwise: str, reason: str = "malformed") -> None:
    if not condition:
        raise Flaw(reason, otherwise)


def _text(octets: bytes) -> str:
    try:
        return octets.decode()
    except UnicodeDecodeError:
        raise Flaw("malformed", "Text is not UTF-8.") from None


def _base64(text: str) -> bytes:
    try:
        octets = base64.b64decode(text)
    except ValueError:
        octets = b""
    _require(base64.b64encode(octets).decode() == text, "A value is not base64.")
    return octets


def _hashes(texts: Iterable[str]) -> list[bytes]:
    hashes = [_base64(text) for text in texts]
    _require(all(len(one) == 32 for one in hashes), "A hash does not have 32 bytes.")
    return hashes


def _decimal(text: str) -> int:
    _require(re.fullmatch("0|[1-9][0-9]{0,14}", text), "A value is not a decimal number.")
    return int(text)


def _items(keyword: str, line: str) -> list[str]:
    first, *items = line.split(" ")
    _require(first == keyword, f'Expected a "{keyword}" line.')
    return items


# Ed25519 (RFC 8032, 5.1), verification alone. All of it is public, so nothing has to take constant time.

_P = 2**255 - 19
_ORDER = 2**252 + 27742317777372353535851937790883648493
_D = -121665 * pow(121666, -1, _P) % _P
_BASE = (4 * pow(5, -1, _P) % _P).to_bytes(32, "little")
_Point = tuple[int, int, int, int]  # extended coordinates


def _add(p: _Point, q: _Point) -> _Point:
    a, b = (p[1] - p[0]) * (q[1] - q[0]) % _P, (p[1] + p[0]) * (q[1] + q[0]) % _P
    c, d = 2 * _D * p[3] * q[3] % _P, 2 * p[2] * q[2] % _P
    return (b - a) * (d - c) % _P, (d + c) * (b + a) % _P, (d - c) * (d + c) % _P, (b - a) * (b + a) % _P


def _sum_of_multiples(*terms: tuple[int, _Point]) -> _Point:
    total = (0, 1, 1, 0)
    for bit in reversed(range(max(scalar.bit_length() for scalar, _ in terms))):
        total = _add(total, total)
        for scalar, point in terms:
            if scalar >> bit & 1:
                total = _add(total, point)
    return total


def _point(encoded: bytes) -> _Point | None:
    sign, y = divmod(int.from_bytes(encoded, "little"), 2**255)
    square = (y * y - 1) * pow(_D * y * y + 1, -1, _P) % _P
    x = pow(square, (_P + 3) // 8, _P)
    if x * x % _P != square:
        x = x * pow(2, (_P - 1) // 4, _P) % _P
    if x % 2 != sign:
        x = -x % _P
    return (x, y, 1, x * y % _P) if x * x % _P == square else None


def _is_small_order(encoded: bytes) -> bool:
    point = _point(encoded)
    return point is not None and _sum_of_multiples((8, point))[0] == 0


def _is_signature(public_key: bytes, message: bytes, signature: bytes) -> bool:
    """The rule of every node: no key or R of small order, S below the order, the equation without the cofactor."""
    base, key = _point(_BASE), _point(public_key)
    s = int.from_bytes(signature[32:], "little")
    if base is None or key is None or len(signature) != 64 or s >= _ORDER:
        return False
    if _is_small_order(public_key) or _is_small_order(signature[:32]):
        return False
    k = int.from_bytes(sha512(signature[:32] + public_key + message).digest(), "little") % _ORDER
    x, y, z, _ = _sum_of_multiples((s, base), (k, (-key[0], key[1], 1, -key[3])))
    inverse = pow(z, -1, _P)
    return (y * inverse % _P | (x * inverse % _P & 1) << 255).to_bytes(32, "little") == signature[:32]


# Merkle trees, by the recursive definitions of RFC 6962, 2.1.


def _node(left: bytes, right: bytes) -> bytes:
    return sha256(b"\x01" + left + right).digest()


def _root(frontier: Sequence[bytes]) -> bytes:
    if len(frontier) > 1:
        return _node(frontier[0], _root(frontier[1:]))
    return frontier[0] if frontier else sha256().digest()


def _split(size: int) -> int:
    return 1 << (size - 1).bit_length() - 1


def _root_by_inclusion(leaf: bytes, index: int, size: int, proof: list[bytes]) -> bytes | None:
    if size == 1 or index >= size or not proof:
        return sha256(b"\x00" + leaf).digest() if (index, size, proof) == (0, 1, []) else None
    left = _split(size)
    if index < left:
        below = _root_by_inclusion(leaf, index, left, proof[:-1])
        return below and _node(below, proof[-1])
    below = _root_by_inclusion(leaf, index - left, size - left, proof[:-1])
    return below and _node(proof[-1], below)


def _is_consistent(old_size: int, old_root: bytes, size: int, root: bytes, proof: list[bytes]) -> bool:
    def roots(old: int, new: int, hashes: list[bytes]) -> tuple[bytes, bytes] | None:
        if old == new:
            shared = [old_root, *hashes] if old == old_size else hashes
            return (shared[0], shared[0]) if len(shared) == 1 else None
        if not hashes:
            return None
        left = _split(new)
        if old <= left:
            below = roots(old, left, hashes[:-1])
            return below and (below[0], _node(below[1], hashes[-1]))
        below = roots(old - left, new - left, hashes[:-1])
        return below and (_node(hashes[-1], below[0]), _node(hashes[-1], below[1]))

    return 0 < old_size <= size and roots(old_size, size, proof) == (old_root, root)


# Keys, policies and checkpoints: c2sp.org/signed-note, tlog-policy, tlog-checkpoint and tlog-cosignature.


class _Key:
    def __init__(self, role: str, vkey: str) -> None:
        self.role = role
        self.name, _, rest = vkey.partition("+")
        stated_id, _, encoded = rest.partition("+")
        typed = _base64(encoded)
        self.id, self.public = sha256(f"{self.name}\n".encode() + typed).digest()[:4], typed[1:]
        is_key = typed[:1] == _SIGNATURE_TYPES[role] and len(self.public) == 32 and stated_id == self.id.hex()
        _require(is_key and _KEY_NAME.fullmatch(self.name), f"This is not the Ed25519 key of a {role}.")
        _require(not _is_small_order(self.public), "The key has small order, so anyone could sign with it.")

    def has_signed(self, text: str, signature: bytes) -> bool:
        if self.role == "log":
            return _is_signature(self.public, text.encode(), signature)
        seconds = int.from_bytes(signature[:8], "big")
        message = f"cosignature/v1\ntime {seconds}\n{text}".encode()
        return seconds <= _LATEST_SECONDS and _is_signature(self.public, message, signature[8:])


class Policy:
    """The logs that an auditor trusts and the witnesses that must cosign. Raises `Flaw` with `audit.bad_policy`."""

    def __init__(self, file: bytes) -> None:
        self.logs: list[_Key] = []
        self.witnesses: dict[bytes, _Key] = {}
        self._groups: dict[bytes, tuple[int, list[bytes]]] = {}
        self._quorum: bytes | None = None
        self._may_join_group = {b"none": False}  # by every name that is defined
        self._keys: set[tuple[str, bytes]] = set()
        for number, line in enumerate(file.split(b"\n"), 1):
            try:
                self._read(line)
            except Flaw as flaw:
                raise Flaw("bad_policy", f"Line {number} of the policy: {flaw}") from None
        _require(self._quorum, "The policy has no quorum line.", "bad_policy")

    def is_quorum(self, witnesses: Iterable[bytes]) -> bool:
        satisfied = {b"none", *witnesses}
        for name, (threshold, members) in self._groups.items():
            if sum(member in satisfied for member in members) >= threshold:
                satisfied.add(name)
        return self._quorum in satisfied

    def _read(self, line: bytes) -> None:
        _require(re.fullmatch(rb"[\t -~\x80-\xff]*", line), "It has a control character, such as a carriage return.")
        match line.split():
            case [b"log", vkey] | [b"log", vkey, _]:
                self.logs.append(self._key("log", vkey))
            case [b"witness", name, vkey] | [b"witness", name, vkey, _]:
                self.witnesses[self._name(name)] = self._key("witness", vkey)
            case [b"group", name, count, *members]:
                stated = int(count) if re.fullmatch(b"[0-9]{1,15}", count) else 0
                threshold = {b"any": 1, b"all": len(members)}.get(count, stated)
                _require(1 <= threshold <= len(members), "The threshold is not between 1 and the number of members.")
                for member in members:
                    _require(self._may_join_group.get(member), "A member is not defined above, or already belongs to a group.")
                    self._may_join_group[member] = False
                self._groups[self._name(name)] = threshold, members
            case [b"quorum", name]:
                _require(self._quorum is None and name in self._may_join_group, "A policy must have exactly one quorum line, naming a witness or group defined above it.")
                self._quorum = name
            case [first, *_]:
                _require(first.startswith(b"#"), "The line does not define a log, witness, group or quorum.")

    def _key(self, role: str, vkey: bytes) -> _Key:
        key = _Key(role, _text(vkey))
        _require((role, key.public) not in self._keys, "The key is listed twice.")
        self._keys.add((role, key.public))
        return key

    def _name(self, name: bytes) -> bytes:
        _require(name not in self._may_join_group, "The name is taken.")
        self._may_join_group[name] = True
        return name


class _Checkpoint:
    """One that a log of the policy has signed. Signatures by keys that the policy does not list are passed over."""

    def __init__(self, note: str, policy: Policy) -> None:
        self.note = note
        body, _, signatures = note.rpartition("\n\n")
        lines = body.split("\n")
        is_text = note.endswith("\n") and not re.search(r"[\x00-\x09\x0b-\x1f]", note)
        _require(is_text and len(lines) >= 3 and all(lines), "This is not a signed checkpoint.")
        _require(signatures.count("\n") <= _MAX_SIGNATURES, "The checkpoint has too many signatures.")
        self.origin, self.size, self.root = lines[0], _decimal(lines[1]), _hashes(lines[2:3])[0]
        by_key: dict[tuple[str, bytes], list[bytes]] = {}
        for line in signatures[:-1].split("\n"):
            items = _items("\u2014", line)
            octets = _base64(items[1]) if len(items) == 2 else b""
            _require(len(octets) > 4 and _KEY_NAME.fullmatch(items[0]), "A signature line is malformed.")
            by_key.setdefault((items[0], octets[:4]), []).append(octets[4:])

        def signatures_by(key: _Key) -> list[bytes]:
            claimed = by_key.get((key.name, key.id), [])
            if all(key.has_signed(f"{body}\n", signature) for signature in claimed):
                return claimed
            raise Flaw("bad_signature", f"A {key.role}'s signature on the checkpoint does not verify.")

        signers = [key for key in policy.logs if key.name == self.origin and signatures_by(key)]
        _require(signers, "The checkpoint is not signed by a log that the policy lists.", "unknown_log")
        cosigned = {name: signatures_by(key) for name, key in policy.witnesses.items()}
        self.cosigned_seconds = {name: int.from_bytes(found[0][:8], "big") for name, found in cosigned.items() if found}


# Bundles, and proofs of one entry (c2sp.org/tlog-proof).


@dataclass(frozen=True)
class Verified:
    """The verified entries of the log `origin`, which had `size` entries at `checkpoint`."""

    origin: str
    entries: range
    size: int
    root: bytes
    witnesses: int
    checkpoint: str
    entry: str | None = None


def verify(
    file: BinaryIO, policy: Policy, known: Sequence[str] = (), cosigned_since: float | None = None, partial: bool = False
) -> Verified:
    """Verifies a bundle or a proof in one pass and constant memory, or raises the first `Flaw`.

    `known` are checkpoints that the log signed before the export. Cosignatures from before `cosigned_since` (seconds
    since 1970) do not count. With `partial` a bundle need not hold all entries of its checkpoint.
    """
    start = file.read(_MAX_PART_BYTES)
    if start.startswith(b"c2sp.org/tlog-proof@v1\n"):
        _require(not file.read(1), "The proof is too long.")
        checkpoint, entries, leaf = _verify_proof(_text(start), policy, known)
    else:
        (checkpoint, entries), leaf = _verify_bundle(start, file, policy, known, partial), None
    cosigned = checkpoint.cosigned_seconds
    counted = f"{len(cosigned)} of the policy's {len(policy.witnesses)} witnesses cosigned"
    _require(policy.is_quorum(cosigned), f"{counted}, which is not a quorum.", "not_witnessed")
    if cosigned_since is not None:
        recent = [name for name, seconds in cosigned.items() if seconds >= cosigned_since]
        _require(recent and policy.is_quorum(recent), "No quorum has cosigned since the requested time.", "stale")
    entry = None if leaf is None else _text(leaf)
    return Verified(checkpoint.origin, entries, checkpoint.size, checkpoint.root, len(cosigned), checkpoint.note, entry)


def _verify_proof(text: str, policy: Policy, known: Sequence[str]) -> tuple[_Checkpoint, range, bytes]:
    header, _, note = text.partition("\n\n")
    lines = header.split("\n")
    _require([line[:6] for line in lines[1:3]] == ["extra ", "index "], "The proof has no entry or no index.")
    leaf, index, proof = _base64(lines[1][6:]), _decimal(lines[2][6:]), _hashes(lines[3:])
    checkpoint = _Checkpoint(note, policy)
    earlier = [_known(one, checkpoint, policy) for one in known]
    is_included = _root_by_inclusion(leaf, index, checkpoint.size, proof) == checkpoint.root
    _require(is_included, "The entry does not hash to the signed root.", "altered")
    _require_index(leaf, index)
    for one in earlier:
        _require_prefix(one, checkpoint, None, None)
    return checkpoint, range(index, index + 1), leaf


def _verify_bundle(
    start: bytes, file: BinaryIO, policy: Policy, known: Sequence[str], partial: bool
) -> tuple[_Checkpoint, range]:
    _require(start.startswith(b"althing-audit-bundle/v1\n"), "This is neither a bundle nor the proof of an entry.")
    parts = start.split(b"\n\n", 3)
    _require(len(parts) == 4, "The bundle has no complete checkpoint.")
    entries, frontier, proofs = _header(_text(parts[0]).split("\n"))
    checkpoint = _Checkpoint(_text(parts[1] + b"\n\n" + parts[2] + b"\n"), policy)
    earlier = [_known(one, checkpoint, policy) for one in known]
    roots = _roots(_lines(parts[3], file), entries, frontier, {entries.stop, *(one.size for one in earlier)})
    if not partial and (entries.start > 0 or entries.stop < checkpoint.size):
        held = f"The bundle holds only entries {entries[0]} to {entries[-1]} of {checkpoint.size}."
        raise Flaw("incomplete", f"{held} If you requested this range, verify with --partial.")
    end = entries.stop
    is_signed = _is_consistent(end, roots[end], checkpoint.size, checkpoint.root, proofs.get(end, []))
    _require(is_signed, "The entries do not hash to the signed root.", "altered")
    for one in earlier:
        _require_prefix(one, checkpoint, roots.get(one.size), proofs.get(one.size))
    return checkpoint, entries


def _header(lines: list[str]) -> tuple[range, list[bytes], dict[int, list[bytes]]]:
    _require(len(lines) >= 3, "The bundle has no range or no frontier.")
    ends = [_decimal(item) for item in _items("entries", lines[1])]
    _require(len(ends) == 2 and ends[0] < ends[1], "The bundle names no range of entries.")
    frontier = _hashes(_items("frontier", lines[2]))
    _require(len(frontier) == ends[0].bit_count(), f"These hashes are not the frontier of {ends[0]} entries.")
    proofs = [_items("consistency", line) or [""] for line in lines[3:]]
    return range(*ends), frontier, {_decimal(size): _hashes(hashes) for size, *hashes in proofs}


def _lines(start: bytes, file: BinaryIO) -> Iterator[bytes]:
    yield from io.BytesIO(start + file.readline(_MAX_PART_BYTES + 1))
    while line := file.readline(_MAX_PART_BYTES + 1):
        yield line


def _roots(lines: Iterator[bytes], entries: range, frontier: list[bytes], sizes: set[int]) -> dict[int, bytes]:
    """Adds the entries to the frontier, and returns the root at each of the sizes that it passes."""
    roots = {entries.start: _root(frontier)}
    for index in entries:
        leaf, newline, _ = next(lines, b"").partition(b"\n")
        if len(leaf) > _MAX_PART_BYTES:
            raise Flaw("malformed", f"Entry {index} is too long.")
        if not newline:
            raise Flaw("truncated", f"Entries {index} to {entries[-1]} are missing from the end.")
        _require_index(leaf, index)
        subtree, before = sha256(b"\x00" + leaf).digest(), index
        while before & 1:
            subtree, before = _node(frontier.pop(), subtree), before >> 1
        frontier.append(subtree)
        if index + 1 in sizes:
            roots[index + 1] = _root(frontier)
    _require(next(lines, None) is None, "The bundle has extra data after its last entry.")
    return roots


def _require_index(leaf: bytes, index: int) -> None:
    if not leaf.startswith(b'{"index":%d,' % index):
        raise Flaw("out_of_order", f"Entry {index} is out of order.")


def _known(note: str, checkpoint: _Checkpoint, policy: Policy) -> _Checkpoint:
    known = _Checkpoint(note, policy)
    _require(known.origin == checkpoint.origin, "A known checkpoint belongs to another log.", "unknown_log")
    sizes = f"The log has {checkpoint.size} entries here, but is known to have had {known.size}."
    _require(known.size <= checkpoint.size, sizes, "rolled_back")
    return known


def _require_prefix(known: _Checkpoint, checkpoint: _Checkpoint, root: bytes | None, proof: list[bytes] | None) -> None:
    """By the root that the entries had at the known size, or else by a proof."""
    if root is not None:
        is_prefix = root == known.root
    elif proof is not None or known.size == checkpoint.size:
        is_prefix = _is_consistent(known.size, known.root, checkpoint.size, checkpoint.root, proof or [])
    else:
        raise Flaw("unlinked", "The bundle has no consistency proof for a known checkpoint. Ask for one exported with --known.")
    _require(is_prefix, f"The first {known.size} entries do not match the known checkpoint.", "forked")


def _seconds(text: str) -> float:
    try:
        time = datetime.fromisoformat(text.replace("Z", "+00:00"))
    except ValueError:
        raise argparse.ArgumentTypeError("must be a date or time such as 2026-12-31T18:00:00Z") from None
    return time.replace(tzinfo=time.tzinfo or timezone.utc).timestamp()


def main() -> int:
    """Returns exit code 0 if the file verifies, 1 if it does not, and 2 for a usage error."""
    parser = argparse.ArgumentParser(description="Verify an exported audit log, or the proof of one entry.")
    parser.add_argument("file", type=Path)
    parser.add_argument("--policy", type=Path, required=True, help="policy file with the keys that you trust")
    parser.add_argument("--known", type=Path, nargs="+", action="extend", default=[], help="earlier checkpoints")
    parser.add_argument("--cosigned-since", type=_seconds, metavar="TIME", help="ignore cosignatures older than this time")
    parser.add_argument("--partial", action="store_true", help="accept a bundle that covers only part of the log")
    options = parser.parse_args()
    try:
        policy = Policy(options.policy.read_bytes())
        known = [_text(path.read_bytes()) for path in options.known]
        with options.file.open("rb") as file:
            found = verify(file, policy, known, options.cosigned_since, options.partial)
    except OSError as error:
        parser.error(f"cannot read {error.filename}: {error.strerror}")
    except Flaw as flaw:
        print(f"error: {flaw} ({flaw.code})", file=sys.stderr)
        return 2 if flaw.code == "audit.bad_policy" else 1
    print(f"Verified: entries {found.entries[0]} to {found.entries[-1]} of {found.size}, of {found.origin}.")
    print(f"Root {base64.b64encode(found.root).decode()}, cosigned by {found.witnesses} of {len(policy.witnesses)}.")
    if found.entry is not None:
        print("".join(character if character.isprintable() else "?" for character in found.entry))
    elif not known and options.cosigned_since is None:
        print("An old copy of the log would also pass. Use --known or --cosigned-since to rule that out.")
    return 0


if __name__ == "__main__":
    sys.exit(main())
