"""Reads the triage notes, and keeps some of them out of the job for evaluate.py."""

import csv
import zlib


def read_notes(path: str) -> tuple[list[str], list[str]]:
    """Returns the notes for the job, and about one in sixteen that are held out."""
    training: list[str] = []
    held_out: list[str] = []
    with open(path, newline="", encoding="utf-8") as file:
        for row in csv.DictReader(file):
            # Each note decides its own side. A split by position would let one note move others, and void epsilon.
            is_held_out = zlib.crc32(row["note"].encode()) % 16 == 0
            (held_out if is_held_out else training).append(row["note"])
    return training, held_out
