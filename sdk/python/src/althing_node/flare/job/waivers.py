"""The parts of a FLARE job that an operator has agreed to do without."""

import os

WAIVERS_VARIABLE = "ALTHING_FLARE_WAIVE"


def read_waivers(trainer: str) -> set[str]:
    """Reads the entries `TRAINER:NAME`, which commas separate. One variable serves all trainers of a node."""
    entries = (entry.strip().partition(":") for entry in os.environ.get(WAIVERS_VARIABLE, "").split(","))
    return {name for owner, _, name in entries if owner == trainer}
