"""Reads job files."""

from __future__ import annotations

import os
import re
from typing import Any

from .extras import require

# As YAML 1.2 and the node read them; PyYAML takes `1e-6` for text.
NUMBER = re.compile(r"[-+]?(\d+(\.\d*)?|\.\d+)[eE][-+]?\d+$")


def read_job(path: str | os.PathLike[str]) -> dict[str, Any]:
    """Reads a job file into a dictionary that you can edit and pass to `node.job.submit(spec=...)`.

    Raises:
        ModuleNotFoundError: PyYAML is not installed.
        ValueError: the file is not a mapping.
    """
    require("notebook", "yaml")
    import yaml

    class Loader(yaml.SafeLoader):
        pass

    Loader.add_implicit_resolver("tag:yaml.org,2002:float", NUMBER, list("-+.0123456789"))
    with open(path, encoding="utf8") as file:
        job = yaml.load(file, Loader)
    if not isinstance(job, dict):
        raise ValueError(f"{os.fspath(path)} is not a job file. It must be a YAML mapping.")
    return job
