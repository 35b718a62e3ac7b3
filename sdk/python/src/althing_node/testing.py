"""A local federation for testing scripts and jobs. Its nodes are real daemons that stop when this process exits."""

from __future__ import annotations

import atexit
import contextlib
import inspect
import json
import shutil
import subprocess
import sys
import tempfile
import threading
import time
from concurrent.futures import Future
from pathlib import Path
from typing import Any, Callable, Iterable, Mapping, Sequence

from .connection import AlthingError, Node, connect
from .installation import HOW_TO_INSTALL, find_command
from .step_seeds import claim_thread

# For a node to start, and for all to be connected, on a busy machine.
START_SECONDS = 120
LOOK_SECONDS = 0.1
# Known to everybody, as everything here is.
PASSPHRASE = "a federation to try things with"
# Runs beside this process, whose end closes its input, however it ends: a notebook's kernel may be killed.
WARDEN = """
import os, signal, sys
sys.stdin.read()
for process in sys.argv[1:]:
    try:
        os.kill(int(process), signal.SIGTERM)
    except ProcessLookupError:
        pass
"""


class LocalNode(Node):
    """A node started by this process. Pass its `directory` to `train`."""

    def __init__(self, directory: Path, process: subprocess.Popen[bytes]):
        node = connect(directory)
        super().__init__(node._where, node._token)
        self.directory = directory
        self._process = process

    def start_trainer(self, name: str, work: Callable[..., Any], description: Mapping[str, Any] | None = None, *arguments: Any) -> Future[Any]:
        """Runs a training function for this node in a thread, and registers its records as a dataset.

        Replaces any trainer and dataset of the same name, so that a notebook cell can be run again.

        >>> def work(directory):
        ...     return train("wards", Net(), records, losses, directory=directory)
        >>> trained = node.start_trainer("wards", work, DESCRIPTION)
        >>> trained.result()                        # waits for the job to end

        Args:
            name: the name of both the trainer and the dataset.
            work: receives this node's data directory and any further arguments, and calls a `train` function of
                this package. Its source is the approved code, so nodes that train together must use the same
                function.
            description: the schema of the records, in the form that `data.add` accepts. By default, they have no label.
        """
        code = self.directory / "code" / name
        code.mkdir(parents=True, exist_ok=True)
        (code / "work.py").write_text(_source(work))
        for remove in (self.data.remove, self.trainer.remove):
            try:
                remove(name=name)
            except AlthingError as error:
                if not error.code.endswith(".not_found"):
                    raise
        self.trainer.add(name=name, folder=str(code))
        result: Future[Any] = Future()
        threading.Thread(target=_settle, args=(result, work, self.directory, *arguments), daemon=True).start()

        def look() -> bool | None:
            if result.done():
                result.result()
                raise AlthingError(f"The function for {name} has ended without a job.", code="trainer.away")
            return self.trainer.show(name=name)["attached"] or None

        _until(look, lambda: f"the function for {name} did not call `train` in time")
        schema = {"name": name, "features": {"heldBy": "trainer"}} if description is None else dict(description)
        self.data.add(name=name, path=f"trainer://{name}", description=schema)
        return result

    def close(self) -> None:
        """Ends the process."""
        self._process.terminate()
        self._process.wait()


def start_federation(
    organizations: Sequence[str] = ("Aarhus", "Basel", "Cork"),
    *,
    configuration: Mapping[str, Any] | None = None,
    program: Sequence[str] | None = None,
) -> list[LocalNode]:
    """Starts one node per organization and, if there are several, joins them in a federation.

    The nodes approve each other's jobs automatically. When Python exits, they stop and their data is deleted.

    >>> aarhus, basel, cork = start_federation()
    >>> aarhus.data.add(name="wards", path="wards.csv", description=...)

    Args:
        configuration: extra `node.yaml` settings for all nodes, such as `{"budgets": {"epsilon": 8, "delta":
            1e-5}}`.
        program: the command that runs `althing`. Defaults to the installed one, or `npx`.

    Raises:
        AlthingError: `node.not_installed`, or `node.not_started` with the node's output.
    """
    program = list(program or _program())
    folder = Path(tempfile.mkdtemp(prefix="althing-"))
    ending = contextlib.ExitStack()
    atexit.register(ending.close)
    ending.callback(shutil.rmtree, folder, ignore_errors=True)
    directories = [folder / f"{place}" for place in range(len(organizations))]
    (folder / "passphrase").write_text(PASSPHRASE)
    (folder / "passphrase").chmod(0o600)
    opened = ["--passphrase-file", str(folder / "passphrase")]
    try:
        _run_all(
            [*program, "--data-dir", str(directory), "init", "--organization", name, *opened]
            for directory, name in zip(directories, organizations)
        )
        for directory, name in zip(directories, organizations):
            _configure(directory, name, configuration or {})
        started = []
        for directory in directories:
            command = [*program, "--data-dir", str(directory), "start", *opened]
            with open(directory / "node.log", "wb") as log:
                process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
            ending.callback(_end, process)
            started.append((directory, process))
        numbers = [str(process.pid) for _, process in started]
        warden = subprocess.Popen([sys.executable, "-c", WARDEN, *numbers], stdin=subprocess.PIPE, start_new_session=True)
        # Not needed where the nodes are ended in order.
        ending.callback(_end, warden)
        nodes = [_when_ready(*one) for one in started]
        if len(nodes) > 1:
            _found(nodes, organizations)
    except BaseException:
        ending.close()
        raise
    return nodes


def _source(work: Callable[..., Any]) -> str:
    try:
        return inspect.getsource(work)
    except (OSError, TypeError):
        return f"# {getattr(work, '__qualname__', work)}, whose source is not in a file\n"


def _settle(result: Future[Any], work: Callable[..., Any], *arguments: Any) -> None:
    claim_thread()
    try:
        result.set_result(work(*arguments))
    except BaseException as error:
        result.set_exception(error)


def _program() -> list[str]:
    if command := find_command():
        return command
    if shutil.which("npx"):
        # Never another package of this name from the registry.
        return ["npx", "--no", "althing"]
    raise AlthingError(f"The command `althing` was not found. {HOW_TO_INSTALL}", code="node.not_installed")


def _run_all(commands: Iterable[Sequence[str]]) -> None:
    running = [subprocess.Popen(one, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) for one in commands]
    for process in running:
        said, _ = process.communicate()
        if process.returncode != 0:
            raise _not_started(said.decode(errors="replace"))


# The list that `althing init` writes.
_TECHNIQUES = ["federated_learning", "query", "differential_privacy", "vertical_learning", "secure_mpc", "study"]


def _configure(directory: Path, name: str, more: Mapping[str, Any]) -> None:
    configuration = {
        "network": {"listen": ["/ip4/127.0.0.1/tcp/0"]},
        "health": {"port": 0},
        **more,
        "organization": {"name": name, **more.get("organization", {})},
        "policy": {"techniques": _TECHNIQUES, "autoApproveJobs": True, "exactDisclosures": "allow", "autoApproveMembers": True, **more.get("policy", {})},
    }
    # JSON is YAML as well.
    (directory / "node.yaml").write_text(json.dumps(configuration, indent=2))


def _when_ready(directory: Path, process: subprocess.Popen[bytes]) -> LocalNode:
    def look() -> LocalNode | None:
        if process.poll() is not None:
            raise _not_started((directory / "node.log").read_text(errors="replace"))
        try:
            node = LocalNode(directory, process)
            node.node.status()
            return node
        except AlthingError as error:
            if error.code in ("node.no_token", "node.unreachable"):
                return None
            raise

    return _until(look, lambda: (directory / "node.log").read_text(errors="replace"))


def _found(nodes: Sequence[LocalNode], organizations: Sequence[str]) -> None:
    founder, *others = nodes
    founder.federation.create(name="trial")
    for node, name in zip(others, organizations[1:]):
        node.federation.join(ticket=founder.federation.invite(organization=name)["ticket"])

    def look() -> bool | None:
        return all(_is_whole(node, len(nodes)) for node in nodes) or None

    _until(look, lambda: "the nodes did not connect to each other")


def _is_whole(node: Node, members: int) -> bool:
    try:
        connected = [one["connected"] for one in node.federation.show()["members"]]
        return len(connected) == members and all(connected)
    except AlthingError as error:
        # Its request is not approved yet.
        if error.code == "federation.none":
            return False
        raise


def _until(look: Callable[[], Any], why: Callable[[], str]) -> Any:
    ends = time.monotonic() + START_SECONDS
    while time.monotonic() < ends:
        found = look()
        if found is not None:
            return found
        time.sleep(LOOK_SECONDS)
    raise _not_started(why())


def _end(process: subprocess.Popen[bytes]) -> None:
    process.terminate()
    process.wait()


def _not_started(said: str) -> AlthingError:
    return AlthingError(f"The node did not start. Its output:\n{said[-2000:]}", code="node.not_started")
