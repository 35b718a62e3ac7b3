"""The wheel's `althing` command. It is installed as `althing_runtime/__main__.py`, in the self-contained directory."""

import os
import signal
import sys
from pathlib import Path


def main() -> None:
    """Replaces this process with the command line, so that it receives the signals and sets the exit code."""
    directory = Path(__file__).absolute().parent
    if not (directory / "runtime" / "node").exists():
        sys.exit("The althing command needs Node.js. Install the althing_runtime wheel that came with this wheel.")
    command = str(directory / "bin" / "althing")
    # Python ignores these two, and a new program would inherit that.
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    signal.signal(signal.SIGXFSZ, signal.SIG_DFL)
    try:
        os.execv(command, [command, *sys.argv[1:]])
    except OSError as error:
        sys.exit(f"Cannot run {command} ({error.strerror}). Install the wheel again, on a disk that allows programs.")


if __name__ == "__main__":
    main()
