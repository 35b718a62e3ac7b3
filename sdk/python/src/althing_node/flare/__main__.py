"""The command `python -m althing_node.flare`."""

import argparse
import logging
import os
import shlex
import sys
from pathlib import Path

from ..errors import AlthingError
from .script import Script, serve_script


def main() -> None:
    parser = argparse.ArgumentParser(
        prog="python -m althing_node.flare",
        description="Runs a project for FLARE's Client API as a trainer, with secure aggregation and no record-level "
        "privacy. The arguments of the named job or script follow `--`.",
    )
    parser.add_argument("name", help="the trainer's name, as given to `althing trainer add`")
    parser.add_argument(
        "script",
        type=Path,
        help="the project's folder, its job.py, or the script that calls flare.receive() and flare.send()",
    )
    parser.add_argument(
        "--script-args",
        default="",
        metavar="TEXT",
        help="arguments that follow those which the job gives the script, as in --script-args='--data ward.csv'",
    )
    parser.add_argument(
        "--model",
        metavar="MODULE:CLASS",
        help="a class or function that returns the first model: a PyTorch or Keras model, or a dictionary of arrays "
        "(default: the model in the project's job.py or job configuration)",
    )
    parser.add_argument(
        "--waive",
        action="append",
        default=[],
        metavar="NAME",
        help="train without this filter, aggregator or workflow of the project's job; can be repeated",
    )
    parser.add_argument("--folder", type=Path, help="the folder of the script's own modules (default: the script's)")
    parser.add_argument("--data-dir", help="the node's data directory (default: ALTHING_DATA_DIR or ~/.althing)")
    parser.add_argument("--site-name", help="what flare.get_site_name() returns (default: ALTHING_SITE_NAME, or NAME)")
    given = sys.argv[1:]
    end = given.index("--") if "--" in given else len(given)
    args = parser.parse_args(given[:end])

    log = logging.getLogger("althing_node")
    log.addHandler(logging.StreamHandler())
    log.setLevel(logging.INFO)
    # The script may give the root logger a handler, which would repeat each line.
    log.propagate = False

    path = Path(os.path.abspath(args.script))
    folder = Path(os.path.abspath(args.folder or (path if path.is_dir() else path.parent)))
    site = args.site_name or os.environ.get("ALTHING_SITE_NAME") or args.name
    script = Script(path, folder, given[end + 1 :], args.model, site, args.waive, shlex.split(args.script_args))
    try:
        serve_script(args.name, script, args.data_dir)
    except AlthingError as error:
        sys.exit(f"error: {error}")


if __name__ == "__main__":
    main()
