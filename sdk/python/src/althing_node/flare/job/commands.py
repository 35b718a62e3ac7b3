"""Reviews the jobs that a shell script or a notebook creates from FLARE's templates, or writes to files."""

from __future__ import annotations

import re
from pathlib import PurePosixPath

from . import parts
from .configuration import review_configuration
from .review import Finding, Review

_TEMPLATE = re.compile(r"""^[^#\n]*\bnvflare\s+job\s+create\b.*?\s(?:-w|--template)[\s=]+["']?([^\s"']+)""", re.M)
# FLARE's templates with `ScatterAndGather`, its weighted aggregator and no filter.
_PLAIN_TEMPLATE = re.compile(r"sag_(pt|np|tf|gnn)(_(in_proc|cell_pipe|metrics|mlflow|deploy_map))?|sklearn_linear")
_WRITTEN_FILE = re.compile(r"\s*%%writefile\s+(?:-a\s+)?(\S+)[^\n]*\n(.*)", re.DOTALL)


def review_commands(review: Review, path: str, text: str) -> None:
    """Reviews a shell script, or one cell of a notebook."""
    for template in _TEMPLATE.findall(text.replace("\\\n", " ")):
        name = PurePosixPath(template).name
        if not _PLAIN_TEMPLATE.fullmatch(name):
            review.findings.append(Finding(name, path, f"It is not a template for plain FedAvg. {parts.WORKFLOW}"))

    written = _WRITTEN_FILE.match(text)
    if written and not written[1].endswith((".py", ".sh")):
        review_configuration(review, f"{path}/{PurePosixPath(written[1]).name}", written[2])
