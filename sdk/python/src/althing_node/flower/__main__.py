"""The command `python -m althing_node.flower`."""

import argparse
import logging
import sys
from pathlib import Path

from flwr.common.config import parse_config_args

from ..errors import AlthingError
from .server import run_app


def main() -> None:
    parser = argparse.ArgumentParser(
        prog="python -m althing_node.flower",
        description="Runs a Flower app as a trainer, with secure aggregation and no record-level privacy.",
    )
    parser.add_argument("name", help="the trainer's name, as given to `althing trainer add`")
    parser.add_argument("folder", type=Path, help="the app's folder, with its pyproject.toml")
    parser.add_argument(
        "--node-config", action="append", help='as for a SuperNode, such as "partition-id=0 num-partitions=3"'
    )
    parser.add_argument(
        "--run-config", action="append", help="as for `flwr run`; every organization gets the submitter's"
    )
    parser.add_argument("--data-dir", help="the node's data directory (default: ALTHING_DATA_DIR or ~/.althing)")
    args = parser.parse_args()

    log = logging.getLogger("althing_node")
    log.addHandler(logging.StreamHandler())
    log.setLevel(logging.INFO)
    try:
        run_app(
            args.name,
            args.folder,
            parse_config_args(args.node_config),
            parse_config_args(args.run_config),
            args.data_dir,
        )
    except AlthingError as error:
        sys.exit(f"error: {error}")


if __name__ == "__main__":
    main()
