"""The command `python -m althing_node.flower`."""

import argparse
import logging
import sys
from pathlib import Path

from ..errors import AlthingError
from .configs import parse_configs
from .projects import Scripts
from .server import run_app


def main() -> None:
    parser = argparse.ArgumentParser(
        prog="python -m althing_node.flower",
        description="Runs a Flower project as a trainer, with secure aggregation and no record-level privacy.",
    )
    parser.add_argument("name", help="the trainer's name, as given to `althing trainer add`")
    parser.add_argument("folder", type=Path, help="the folder with its pyproject.toml, or its client.py and server.py")
    parser.add_argument(
        "--node-config", action="append", help='as for a SuperNode, such as "partition-id=0 num-partitions=3"'
    )
    parser.add_argument(
        "--run-config", action="append", help="as for `flwr run`; every organization uses the submitter's values"
    )
    parser.add_argument("--data-dir", help="the node's data directory (default: ALTHING_DATA_DIR or ~/.althing)")
    parser.add_argument(
        "--server-step",
        action="store_true",
        help="run each server step in the strategy itself, even if a trial run shows that the node could compute it",
    )
    pair = parser.add_argument_group("for a pair of scripts")
    pair.add_argument("--client", help="the script in the folder that calls start_client (default: client.py)")
    pair.add_argument("--server", help="the script in the folder that calls start_server (default: server.py)")
    pair.add_argument(
        "--client-args", help='this organization\'s client arguments, as in --client-args="--partition-id 0"'
    )
    pair.add_argument("--server-args", help="the server script's arguments; every organization uses the submitter's")
    args = parser.parse_args()

    log = logging.getLogger("althing_node")
    log.addHandler(logging.StreamHandler())
    log.setLevel(logging.INFO)
    try:
        run_app(
            args.name,
            args.folder,
            parse_configs(args.node_config),
            parse_configs(args.run_config),
            args.data_dir,
            Scripts(args.client, args.server, args.client_args, args.server_args),
            args.server_step,
        )
    except AlthingError as error:
        sys.exit(f"error: {error}")


if __name__ == "__main__":
    main()
