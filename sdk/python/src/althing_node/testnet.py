"""Turns a data frame into a federation on this machine, by running `althing testnet --keep`."""

from __future__ import annotations

import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
import threading
import weakref
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import IO, Any, Literal, cast

from .advice import restate_choices
from .cells import MISSING_WORDS
from .connection import Node, connect
from .errors import AlthingError, printable
from .frame_files import write_frame
from .installation import HOW_TO_INSTALL, find_command

_NUMBER = re.compile(r"[-+]?\d*\.?\d+")


class LocalFederation(Node):
    """A running testnet, and a connection to its first site.

    `close()`, the end of a `with` block or the end of Python stops the nodes and removes the copies of the records.

    Attributes:
        sites: a connection to each site's node, by the site's name.
        directory: the first site's data directory, for `althing --data-dir`.
    """

    def __init__(self, process: _Process, directories: Mapping[str, str]):
        self.directory = Path(next(iter(directories.values())))
        super().__init__(str(self.directory / "rpc.sock"), (self.directory / "admin.token").read_text().strip())
        self._process = process
        self.sites = {name: connect(directory) for name, directory in directories.items()}
        for site in self.sites.values():
            # The nodes run for as long as any connection is in use.
            vars(site)["_process"] = process

    def __repr__(self) -> str:
        return f"LocalFederation(sites={list(self.sites)!r}, directory={str(self.directory)!r})"

    def __enter__(self) -> LocalFederation:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Stops the nodes and removes their files. A second call does nothing."""
        self._process.stop()


def start_testnet(
    data: Any,
    *,
    site_column: str | None = None,
    label: str | None = None,
    nodes: int | None = None,
    name: str | None = None,
    person: str | Literal[False] | None = None,
    clusters: Sequence[str] = (),
    ignore: Sequence[str] = (),
    schema: str | os.PathLike[str] | None = None,
    mapping: str | os.PathLike[str] | None = None,
    accept: bool = False,
    command: str | Sequence[str] | None = None,
) -> LocalFederation:
    """Starts one node for each site, with its share of the records. Every node approves every job.

    Args:
        data: a pandas data frame, or a dictionary with one for each site. Indexes are left out.
            Categorical columns keep the order of their categories. Durations become numbers in the schema's unit, or
            else in days.
        site_column: the column that names each record's site. Without it, one frame is split at random.
        label: the column that models predict. Studies and queries need none.
        nodes: the number of sites, 5 by default. With `site_column`, the smallest sites are merged.
        name: the dataset's name in jobs, `records` by default.
        person: the column that identifies persons, or False to protect single rows. By default, a column named like
            `patient_id`.
        clusters: columns of groups within sites, such as hospitals. A random split keeps each group whole.
        ignore: columns to leave out.
        schema: the file of a public schema. Without it, one is inferred for rehearsal only.
        mapping: the file that relates the frames' names, codes and units to the schema.
        accept: confirms that values such as 999 are real, and no codes for missing values.
        command: starts the command line. Defaults to `ALTHING_COMMAND`, or the installed `althing`.

    Raises:
        AlthingError: the testnet's own error, `testnet.not_installed`, or `testnet.failed`.
    """
    given = {
        "site-column": site_column,
        "label": label,
        "nodes": nodes,
        "name": name,
        "person": person or None,
        "schema": schema,
        "mapping": mapping,
    }
    flags = [f"--{flag}={value}" for flag, value in given.items() if value is not None]
    flags += ["--no-person"] if person is False else []
    flags += ["--accept"] if accept else []
    flags += [f"--ignore={column}" for column in ([ignore] if isinstance(ignore, str) else ignore)]
    flags += [f"--cluster={column}" for column in ([clusters] if isinstance(clusters, str) else clusters)]
    program = command or find_command() or "althing"
    words = shlex.split(program) if isinstance(program, str) else list(program)

    # Only this user can open the folder. The nodes have their own copies by the time it is removed.
    with tempfile.TemporaryDirectory(prefix="althing-frames-") as folder, tempfile.TemporaryFile("w+") as errors:
        frames = _frames_of(data)
        flags += [f"--data={path}" for path in _write_frames(frames, Path(folder))]
        if schema is None:
            categories = Path(folder, "categories.json")
            categories.write_text(json.dumps(_categories_of(list(frames.values()))))
            flags.append(f"--categories-file={categories}")
        process = _Process([*words, "testnet", "--keep", "--no-job", "--json", "--stop-with-input", *flags], errors)
        try:
            return LocalFederation(process, process.wait_for_nodes(errors))
        except BaseException:
            process.stop()
            raise


def _frames_of(data: Any) -> dict[Any, Any]:
    frames = dict(data) if isinstance(data, Mapping) else {"frame": data}
    if not frames or not all(hasattr(frame, "to_csv") for frame in frames.values()):
        raise AlthingError("Pass a pandas data frame, or a dictionary with one for each site.", code="usage.invalid")
    return frames


def _write_frames(frames: Mapping[Any, Any], folder: Path) -> list[Path]:
    """Writes one file for each frame. The testnet names a site after its file."""
    paths = [folder / f"{str(site).replace('/', '-')}.csv" for site in frames]
    for path, frame in zip(paths, frames.values(), strict=True):
        write_frame(frame, path)
    return paths


def _categories_of(frames: Sequence[Any]) -> dict[str, list[str]]:
    """Returns the categories of categorical columns, and of texts that a CSV file would turn into numbers or gaps."""
    categories = {}
    for name in dict.fromkeys(name for frame in frames for name in frame):
        columns = [frame[name] for frame in frames if name in frame]
        declared = [str(one) for column in columns if column.dtype == "category" for one in column.cat.categories]
        values = {value for column in columns for value in column.dropna().unique()} - {""}
        texts = [value.strip() for value in values if isinstance(value, str) and value.strip()]
        are_digits = texts and len(texts) == len(values) and all(map(_NUMBER.fullmatch, texts))
        if declared or are_digits or any(text.lower() in MISSING_WORDS for text in texts):
            categories[str(name)] = list(dict.fromkeys([*declared, *sorted(map(str, values))]))
    return categories


class _Process:
    """The testnet's process. It watches its standard input, so it also stops if Python is killed."""

    def __init__(self, words: Sequence[str], errors: IO[str]):
        try:
            # In its own session, Ctrl-C and a notebook's interrupt do not reach it.
            self._child = subprocess.Popen(
                words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors, start_new_session=True
            )
        except OSError as error:
            message = f"Cannot run {words[0]} ({error.strerror}). {HOW_TO_INSTALL}"
            raise AlthingError(message, code="testnet.not_installed") from error
        self.stop = weakref.finalize(self, _stop, self._child, os.getpid())

    def wait_for_nodes(self, errors: IO[str]) -> dict[str, str]:
        """Prints the testnet's notices, and returns each site's data directory."""
        events = _events_of(self._child)
        for event in events:
            if event.get("event") == "failed":
                raise AlthingError(_with_arguments(event["message"]), code=event["code"])
            if event.get("event") == "testnet.kept":
                # Later notices are the findings on flagged studies.
                threading.Thread(target=list, args=(events,), daemon=True).start()
                return {node["organization"]: node["dataDirectory"] for node in event["nodes"]}

        code = "usage.invalid" if self._child.wait() == 2 else "testnet.failed"
        errors.seek(0)
        said = errors.read().strip()
        raise AlthingError(_with_arguments(said) or "The testnet ended before its nodes were ready.", code=code)


def _with_arguments(message: str) -> str:
    """Restates a message's advice in the arguments of `start_testnet`, because a notebook cannot pass flags."""
    message = re.sub(r"--(site-column|nodes|label|ignore|schema|mapping)\b( N\b)?", _argument, restate_choices(message))
    if re.search(r"--(decimal|date-format|missing-values)\b", message):
        return f"{message} In a data frame, convert the column instead, with pandas' to_numeric or to_datetime."
    return message


def _argument(flag: re.Match[str]) -> str:
    return f"{flag[1].replace('-', '_')}=N" if flag[2] else f"`{flag[1].replace('-', '_')}`"


def _events_of(child: subprocess.Popen[bytes]) -> Iterator[dict[str, Any]]:
    """Prints the testnet's notices, and yields its other events."""
    # The reader has its own descriptor, because stopping the testnet closes the process's.
    with open(os.dup(cast("IO[bytes]", child.stdout).fileno()), "rb") as output:
        for line in output:
            event = json.loads(line) if line.startswith(b"{") and line.endswith(b"\n") else {}
            if event.get("event") == "notice":
                print(printable(_with_arguments(event["notice"])), file=sys.stderr)
            else:
                yield event


def _stop(child: subprocess.Popen[bytes], owner_pid: int) -> None:
    # A forked worker must not stop its parent's testnet.
    if os.getpid() != owner_pid:
        return
    # Closing the input is not enough while a forked worker holds a copy of it.
    child.terminate()
    child.communicate()
