"""Reviews code that came with a job, before a person is asked to approve it. The node runs this in its sandbox.

The arguments are the trainer's name, the code's folder, and the script's path within it. It prints `{"refusal": TEXT}`,
or null in place of the text.
"""

import json
import sys
from pathlib import Path

from ...errors import AlthingError
from .project import review_project
from .waivers import WAIVERS_VARIABLE, read_waivers


def main() -> None:
    trainer, folder, script = sys.argv[1:]

    def explain_waiver(names: list[str]) -> str:
        entries = ",".join(f"{trainer}:{name}" for name in names)
        return f"have each operator add {json.dumps(entries)} to {WAIVERS_VARIABLE} in bundles.environment"

    refusal = None
    try:
        review_project(Path(folder, script), [Path(folder)]).require_waived(read_waivers(trainer), explain_waiver)
    except AlthingError as error:
        refusal = str(error)
    print(json.dumps({"refusal": refusal}))


if __name__ == "__main__":
    main()
