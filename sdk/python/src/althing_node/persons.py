"""The person as a trainer's unit of privacy: groups rows by ID, and draws the rows that a request uses."""

from __future__ import annotations

import hashlib
import random
import re
import secrets
import unicodedata
import uuid
from typing import Any, Mapping

import numpy

# The node and the R package hash IDs in the same way, so that the same persons share a budget everywhere.
# Frozen: registered datasets are recognized and split by these digests.
_DOMAIN = "althing/person-id/1\0"
# Placeholders, and what a missing value becomes when its column is converted to text.
_MISSING = re.compile(r"[-?. ]*|#?n[./]?a\.?|<na>|-?nan|nat|null|<null>|none|nil|\\n|undefined|unknown|missing", re.IGNORECASE)
# A whole number with leading zeros or zero decimals. "1.000" may mean a thousand.
_WHOLE = re.compile(r"(?![0-9]{1,3}[.,]000$)0*([0-9]+)(?:[.,]0+)?")
_SCIENTIFIC = re.compile(r"-?[0-9](?:[.,][0-9]+)?[eE]\+[0-9]+")
_UUID = re.compile(r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}", re.IGNORECASE)
# From here on, a double may be the rounded value of another ID.
_MAX_EXACT_FLOAT = 2**53


class Persons:
    """The persons in a dataset. Pass it to `althing_node.trainer.serve` in place of the digests.

    The node knows each person by a hash of the ID, and asks about persons by their index in `digests`. Neither depends on
    the number, order or values of the rows.

    Args:
        ids: each row's person, as whole numbers, strings or UUIDs. 17, 17.0, "17.0" and "017" are the same person.
            Surrounding whitespace and the case of a UUID are ignored.
        rows: the number of rows in the dataset.

    Raises:
        ValueError: an ID is missing or has another type, or their number is not `rows`. Messages quote no ID.
    """

    def __init__(self, ids: Any, rows: int):
        values = numpy.asarray(ids) if hasattr(ids, "dtype") else list(ids)
        if isinstance(ids, (str, bytes, Mapping, set, frozenset)) or getattr(values, "ndim", 1) != 1 or len(values) != rows:
            raise ValueError(f"`persons` must be a sequence with one ID for each of the {rows} rows.")
        texts = [_text_of(value, row) for row, value in enumerate(values)]
        by_digest = {hashlib.sha256((_DOMAIN + text).encode()).digest(): text for text in set(texts)}
        self.digests = sorted(by_digest)
        """The 32-byte hash of each person's ID."""
        indices = {by_digest[digest]: person for person, digest in enumerate(self.digests)}
        self.owners = numpy.array([indices[text] for text in texts], numpy.int64)
        """The index of each row's person."""
        self._order = numpy.argsort(self.owners, kind="stable")
        self._counts = numpy.bincount(self.owners, minlength=len(self.digests))
        self._starts = numpy.cumsum(self._counts) - self._counts
        self.first_rows: numpy.ndarray = self._order[self._starts]
        """One row of each person, for tests of the model that no single person may decide."""
        self._steady_seed = secrets.token_hex()
        self.begin(None, is_steady=False)

    def __len__(self) -> int:
        return len(self.digests)

    def begin(self, max_rows: int | None, *, is_steady: bool) -> None:
        """Starts a request, which draws rows anew. `serve` calls it.

        Args:
            max_rows: the job's `rowsPerPerson`, or None to use all rows.
            is_steady: repeat the draws of other steady requests, whose sums the node compares to test the clipping.
        """
        self._max_rows = len(self.owners) if max_rows is None else max_rows
        self._is_steady = is_steady
        self._drawn: dict[int, numpy.ndarray] = {}

    def rows_of(self, persons: numpy.ndarray) -> numpy.ndarray:
        """Returns the indices of the rows that this request uses, grouped by person in the given order."""
        return numpy.concatenate([self._order[:0], *map(self._rows_of, persons.tolist())])

    def counts_of(self, persons: numpy.ndarray) -> numpy.ndarray:
        """Returns the number of rows that this request uses of each person."""
        return numpy.minimum(self._counts[persons], self._max_rows)

    def shares_of(self, rows: numpy.ndarray) -> numpy.ndarray:
        """Returns each row's weight in the mean over its person's rows."""
        return 1 / self.counts_of(self.owners[rows])

    def _rows_of(self, person: int) -> numpy.ndarray:
        rows = self._order[self._starts[person] : self._starts[person] + self._counts[person]]
        if len(rows) <= self._max_rows:
            return rows
        # Drawn once per request. If a retry drew again, another person's failure would change this person's rows.
        if person not in self._drawn:
            generator = random.Random(f"{self._steady_seed}/{person}") if self._is_steady else random.SystemRandom()
            self._drawn[person] = rows[generator.sample(range(len(rows)), self._max_rows)]
        return self._drawn[person]


def persons_in(dataset: Any, persons: Any) -> Persons | None:
    """Resolves the `persons` argument of a `train` function: None, a sequence of IDs, or the name of a column.

    Raises:
        ValueError: the dataset has no such column, or as `Persons`.
    """
    if persons is None:
        return None
    ids = _column(dataset, persons) if isinstance(persons, str) else persons
    return Persons(ids, dataset.shape[0] if hasattr(dataset, "shape") else len(dataset))


def _column(dataset: Any, name: str) -> Any:
    """Reads a column of a Hugging Face dataset, a data frame, or a dataset of dictionaries."""
    names = getattr(dataset, "column_names", getattr(dataset, "columns", None))
    if names is not None and name in names:
        # A format or a transform may convert or drop the column.
        return (dataset.with_format(None) if hasattr(dataset, "with_format") else dataset)[name]
    if names is None and not hasattr(dataset, "shape"):
        items = (dataset[row] for row in range(len(dataset)))
        ids = [item.get(name) if isinstance(item, Mapping) else None for item in items]
        if any(one is not None for one in ids):
            return ids
    raise ValueError(f'The dataset has no column "{name}". Pass the name of its ID column as `persons`, or one ID for each row.')


def _text_of(value: Any, row: int) -> str:
    if getattr(value, "ndim", None) == 0 and not isinstance(value, numpy.generic):
        value = numpy.asarray(value)[()]
    if isinstance(value, (int, numpy.integer)) and not isinstance(value, bool):
        return str(int(value))
    if isinstance(value, float) and value.is_integer() and abs(value) < _MAX_EXACT_FLOAT:
        return str(int(value))
    text = unicodedata.normalize("NFC", str(value)).strip()
    if _MISSING.fullmatch(text):
        raise ValueError(f"The row at index {row} has no person ID. Fill it in, or remove the row.")
    if _SCIENTIFIC.fullmatch(text) and isinstance(value, str):
        raise ValueError(f"The person ID at index {row} is in scientific notation, which may have lost digits. Write it out in full.")
    if isinstance(value, (str, uuid.UUID)):
        whole = _WHOLE.fullmatch(text)
        return whole[1] if whole else text.lower() if _UUID.fullmatch(text) else text
    raise ValueError(f"The person ID at index {row} ({type(value).__name__}) is not an exact whole number or a string. Read the IDs as strings.")
