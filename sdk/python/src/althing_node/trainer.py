"""The trainer process: attaches to a node, answers its requests, and ends with the trained model.

`althing_node.torch` and `althing_node.sklearn` build on this module. For other libraries, implement `Model`.
"""

from __future__ import annotations

import contextlib
import hashlib
import http.client
import json
import logging
import math
import os
import ssl
import struct
import threading
import time
import traceback
from pathlib import Path
from typing import Any, Callable, Sequence

import numpy

from . import remote
from .answers import Answers, Arrays, Facts
from .app_process import can_restart, discard_trial, read_record_count
from .connection import AlthingError, SocketConnection, refusal
from .installation import find_data_directory, read_token_file
from .interruption import Interrupted, Interruption
from .models import read_safetensors
from .packed_digests import words_of
from .persons import Persons
from .scalars import take_scalars, unrecorded
from .trainable import Model as Model

PROTOCOL = 2
# In the `shapes` of `serve`: the record may differ from others with its digest in any way.
INCOMPLETE = 0
# Between the reports that a request is being worked on. The node's reply says if its job has ended.
PROGRESS_SECONDS = 2
# The node answers after 25 s at the latest.
WAIT_SECONDS = 120
# That limit applies to each call that sends, and a message may have gigabytes.
SENT_BYTES = 2**24
# The end of a traceback that the node takes.
TRACEBACK_BYTES = 32_768
# Between attempts to reach a node that is away.
AGAIN_SECONDS = 2
# What a node that was started again says, or one that is about to be.
_INTERRUPTIONS = {"node.unreachable", "trainer.not_attached", "trainer.bad_token"}
_SOCKET = "trainer.sock"
# No request has the number 0.
_HEARTBEAT = "progress/0/"

_log = logging.getLogger("althing_node")

Question = tuple[int, Facts, Arrays]


def digest(*parts: bytes) -> bytes:
    """Returns the 32-byte hash by which the node recognizes a record."""
    whole = hashlib.sha256()
    for part in parts:
        whole.update(struct.pack("<Q", len(part)))
        whole.update(part)
    return whole.digest()


def serve(
    name: str,
    model: Model,
    digests: Sequence[bytes] | Persons,
    directory: str | os.PathLike[str] | None = None,
    *,
    shapes: Sequence[int] | None = None,
    answers: Answers | None = None,
) -> None:
    """Serves a job's rounds until the job ends, leaving the trained parameters in `model`.

    Reconnects automatically, however long the node is down. If the job is aborted or fails, the model's current
    method is interrupted by a `BaseException`, and the process waits for another job.

    If `ALTHING_TRAINER_CREDENTIALS` names a file from `althing trainer grant`, and `directory` is not given, the process
    attaches over TLS to a node on another machine.

    Args:
        name: the trainer's name, as given to `althing trainer add`.
        digests: one per record, computed by :func:`digest` over everything that the model reads from it. Pass
            `Persons` instead to make the person the unit of privacy.
        directory: the node's data directory. Defaults to `ALTHING_DATA_DIR` or `~/.althing`.
        shapes: needed only if records with equal digests may differ. For each record, a 32-bit hash of what its
            digest omits, or `INCOMPLETE` if that is unknown. The train/test split treats records as interchangeable
            only if both values match.
        answers: set by adapters. One that computes in other threads or processes has the method
            `answer_until(interruption, facts, arrays)`, which stops them.

    Raises:
        AlthingError: the node refused this process (`trainer.bad_token`, `trainer.changed`, `trainer.replaced`), or
            was not running at startup (`node.unreachable`). On another machine, also `trainer.bad_credentials`,
            `trainer.bad_certificate`, and `trainer.unneeded` after `ALTHING_TRAINER_IDLE_MINUTES` without a job.
        Exception: the model's error, if it fails to evaluate every record tested before attaching, or if it
            is at fault in a job without record-level privacy.
    """
    persons = digests if isinstance(digests, Persons) else None
    records = words_of(digests.digests if isinstance(digests, Persons) else digests)
    layers = {key.rpartition(".")[0] for key, _ in model.layout}
    said = {
        "protocol": PROTOCOL,
        "layout": [[key, list(shape)] for key, shape in model.layout],
        "base": model.base,
        "layers": len(layers) == 1 or hasattr(model, "clipped_sum_by_layer"),
    }
    if persons is not None:
        said["unit"] = "person"
    if factors := getattr(model, "learning_rate_factors", {}):
        said["learningRateFactors"] = factors
    if adapter := getattr(model, "adapter", None):
        said["adapter"] = adapter
    if metrics := getattr(model, "metrics", {}):
        said["metrics"] = list(metrics)
    for kind in ("flower", "flare", "epoch"):
        if loop := getattr(model, kind, None):
            said[kind] = loop
    # Jobs may start from these, and not from any that were trained on the records since.
    brought = {"digests": records, "parameters": numpy.array(model.read())}
    if buffers := getattr(model, "buffer_layout", ()):
        said["buffers"] = [[key, list(shape)] for key, shape in buffers]
        said["needsBuffers"] = bool(getattr(model, "needs_buffers", False))
        brought["parameters"] = numpy.concatenate([brought["parameters"], getattr(model, "read_buffers")()])
    if shapes is not None:
        brought["shapes"] = numpy.asarray(shapes, numpy.uint32)
    if former_digests := getattr(digests, "former", None):
        brought["formerDigests"] = words_of(former_digests)
    if ("flower" in said or "flare" in said) and (count := read_record_count()) is not None:
        brought["recordCount"] = numpy.array([count], numpy.uint32)
    answers = answers or Answers(model, persons)
    with unrecorded():
        unclipped = answers.try_out(len(digests))
    if unclipped is not None:
        said["unclipped"] = unclipped
    # Jobs that this process has worked for: a node that was started again does not know.
    jobs: set[str] = set()

    process = _RemoteProcess() if remote.is_remote(directory) else None

    def attach() -> tuple[_Node, Question | None]:
        answers.require_ready()
        node = _Node(name, directory) if process is None else _RemoteNode(name, process)
        return node, node.say("attach", {**said, "jobs": sorted(jobs)}, brought)

    # The node answers with its first request, and may restart before it has one.
    node, question = attach() if local_node(directory) is None else _until_back(attach)
    while True:
        try:
            if question is None:
                answers.require_ready()
                question = node.say("next", {}, {})
                continue
            place, facts, arrays = question
            jobs.update([facts["job"]] if "job" in facts else [])
            # A large model's parameters are not to be here twice.
            question = None
            is_trial = bool(facts.get("trial"))
            progress = node.progress(place, None if facts["kind"] == "finished" or is_trial else facts.get("job"))
            try:
                with progress, unrecorded(bool(facts.get("steady"))):
                    answer = _answer_until(progress.interruption, answers, facts, arrays)
            except Interrupted:
                text = "Job %s has ended (%s), so its training was interrupted. This process now waits for another job."
                _log.warning(text, facts["job"][:12], progress.job_state)
                # They would otherwise appear in the next job's curves.
                take_scalars()
                continue
            except BaseException as error:
                if process is None or not _may_be_preemption(error):
                    node.give_up(place, traceback.format_exc())
                raise
            if facts["kind"] == "finished":
                _tell_last(node, place)
                return
            if is_trial:
                with contextlib.suppress(AlthingError):
                    node.say(f"answer/{place}", {**answer[0], "restarts": can_restart()}, answer[1])
                discard_trial()
            question = node.say(f"answer/{place}", {**answer[0], **take_scalars()}, answer[1])
            # As large as the model: the next sum has the room.
            del answer
        except AlthingError as error:
            if error.code not in _INTERRUPTIONS:
                raise
            _log.warning("Lost the node, and will reattach when it is back: %s", error)
            node, question = _until_back(attach)


def _may_be_preemption(error: BaseException) -> bool:
    """A scheduler's signal may reach another rank first, or a handler that exits. The node must not count a failure."""
    return isinstance(error, (KeyboardInterrupt, SystemExit)) or getattr(error, "code", None) == "trainer.rank_failed"


def _answer_until(interruption: Interruption, answers: Answers, facts: Facts, arrays: Arrays) -> tuple[Facts, Arrays]:
    if hasattr(answers, "answer_until"):
        return answers.answer_until(interruption, facts, arrays)
    return interruption.run(lambda: answers.answer(facts, arrays))


def local_node(directory: str | os.PathLike[str] | None) -> str | None:
    """Identifies the node, if it runs on this machine or there are credentials for it.

    A shared file system shows its socket on other machines too.
    """
    if remote.is_remote(directory):
        return remote.read_credentials().url
    path = find_data_directory(directory) / _SOCKET
    with contextlib.closing(SocketConnection(str(path), WAIT_SECONDS)) as connection:
        try:
            connection.connect()
            status = path.stat()
        except OSError:
            return None
    return f"{status.st_ino}/{status.st_ctime_ns}"


def read_approved_folder(name: str, directory: str | os.PathLike[str] | None) -> Path | None:
    """Returns the folder that `althing trainer add` has approved, or None if the node has not recorded it."""
    if remote.is_remote(directory):
        return remote.find_code_folder()
    try:
        return Path((find_data_directory(directory) / "trainers" / f"{name}.folder").read_text("utf-8"))
    except OSError:
        return None


def _until_back(attach: Callable[[], tuple[_Node, Question | None]]) -> tuple[_Node, Question | None]:
    told = ""
    while True:
        try:
            return attach()
        except AlthingError as error:
            if error.code != "node.unreachable":
                raise
            if str(error) != told:
                _log.warning("Waiting for the node: %s", told := str(error))
            time.sleep(AGAIN_SECONDS)


def _tell_last(node: _Node, place: int) -> None:
    """The trained model is here, whether the node hears of it or not."""
    try:
        node.say(f"answer/{place}", take_scalars(), {})
    except AlthingError as error:
        _log.warning("The model is trained, but the node could not be notified: %s", error)


class _Node:
    """The socket where trainers attach."""

    def __init__(self, name: str, directory: str | os.PathLike[str] | None):
        folder = find_data_directory(directory)
        self._socket = str(folder / _SOCKET)
        self._path = f"/trainers/{name}/"
        self._session = ""
        try:
            self._token = read_token_file(folder / "trainers" / f"{name}.token")
        except OSError as error:
            message = f"There is no trainer {name} at the node in {folder}. Add it: `althing trainer add {name} FOLDER`."
            raise AlthingError(message, code="trainer.not_found") from error

    def say(self, what: str, facts: Facts, arrays: Arrays) -> Question | None:
        """Sends a message and returns the node's next request, if any."""
        body = [] if what == "next" else pack(facts, arrays)
        response, answer = self._send(what, body)
        if response.status == 204:
            return None
        if response.status != 200:
            raise refusal(response.status, answer)
        metadata, tensors = read_safetensors(answer)
        question = {name: json.loads(text) for name, text in metadata.items()}
        return int(response.headers["althing-question"]), question, tensors

    def give_up(self, question: int, error: str = "") -> None:
        """Notifies the node that no answer will come, so that it need not wait for the one-minute timeout.

        Args:
            error: the traceback. Only admins read it. Others get its type and places, in a job with `model.errorReports`.
        """
        with contextlib.suppress(AlthingError):
            self._send(f"failed/{question}", [error.encode(errors="replace")[-TRACEBACK_BYTES:]])

    def progress(self, question: int, job: str | None) -> _Progress:
        path = f"progress/{question}/{job or ''}"
        return _Progress(lambda: self._send(path, [])[0].headers.get("althing-job-ended"))

    def _send(self, what: str, body: list[Any]) -> tuple[http.client.HTTPResponse, bytes]:
        # A connection for each: none has to outlast hours of training.
        connection = self._prepare_connection()
        try:
            connection.putrequest("POST", self._path + what)
            connection.putheader("authorization", f"Bearer {self._token}")
            connection.putheader("althing-session", self._session)
            connection.putheader("content-length", str(sum(len(piece) for piece in body)))
            connection.endheaders()
            # The node refuses without reading the rest, and its answer says why.
            with contextlib.suppress(BrokenPipeError, ConnectionResetError, ssl.SSLEOFError), self._transferring(what):
                for piece in body:
                    for at in range(0, len(piece), SENT_BYTES):
                        connection.send(piece[at : at + SENT_BYTES])
            response = connection.getresponse()
            self._session = response.headers.get("althing-session", self._session)
            with self._transferring(what):
                return response, response.read()
        except (OSError, http.client.HTTPException) as error:
            raise AlthingError(self._explain(error), code="node.unreachable") from error
        finally:
            connection.close()

    def _prepare_connection(self) -> http.client.HTTPConnection:
        return SocketConnection(self._socket, WAIT_SECONDS)

    def _transferring(self, what: str) -> contextlib.AbstractContextManager[None]:
        return contextlib.nullcontext()

    def _explain(self, error: Exception) -> str:
        remedy = "If it is not running, start it with `althing start --detach`."
        return f"Cannot reach a node at {self._socket} ({error}). {remedy}"


class _RemoteProcess:
    """What a process on another machine keeps between its attachments."""

    def __init__(self) -> None:
        # Taken once, because the process keeps running the code that it has loaded.
        self.code = remote.hash_code(remote.find_code_folder())
        self.idle_limit_seconds = remote.read_idle_seconds()
        self.started_at_ms = 1000 * time.time()
        self.has_attached = False


class _RemoteNode(_Node):
    """The listener of a node on another machine. Each attachment reads the credentials, which may have been renewed."""

    def __init__(self, name: str, process: _RemoteProcess):
        self._credentials = remote.read_credentials()
        if self._credentials.trainer != name:
            raise remote.refuse_credentials(f"is for trainer {self._credentials.trainer}, not {name}")
        self._process = process
        self._path = f"/trainers/{name}/"
        self._session = ""
        self._token = self._credentials.token
        self._unneeded_since_seconds = math.inf

    def say(self, what: str, facts: Facts, arrays: Arrays) -> Question | None:
        process = self._process
        if what == "attach":
            self._require_valid_token()
            stated = {"code": process.code, "startedAtMs": process.started_at_ms, "returns": process.has_attached}
            facts = {**facts, "process": stated}
        elif time.monotonic() - self._unneeded_since_seconds >= process.idle_limit_seconds:
            message = (
                f"No job has needed this trainer for the time set in {remote.IDLE_VARIABLE}, so it is stopping to "
                "free the machine."
            )
            raise AlthingError(message, code="trainer.unneeded")
        try:
            return super().say(what, facts, arrays)
        finally:
            process.has_attached |= self._session != ""

    def _require_valid_token(self) -> None:
        """The node cuts off a large message with a bad token, which would look like a network fault."""
        response, answer = self._send(_HEARTBEAT, [])
        if response.status >= 400 and (error := refusal(response.status, answer)).code == "trainer.bad_token":
            raise error

    def _send(self, what: str, body: list[Any]) -> tuple[http.client.HTTPResponse, bytes]:
        response, answer = super()._send(what, body)
        if not what.startswith("progress/"):
            is_unneeded = "althing-unneeded" in response.headers
            self._unneeded_since_seconds = min(self._unneeded_since_seconds, time.monotonic()) if is_unneeded else math.inf
        return response, answer

    def _prepare_connection(self) -> http.client.HTTPConnection:
        return self._credentials.prepare_connection(WAIT_SECONDS)

    def _transferring(self, what: str) -> contextlib.AbstractContextManager[None]:
        """A large model may take longer to cross the network than the node tolerates silence."""
        if what.startswith("progress/") or not self._session:
            return contextlib.nullcontext()
        return self.progress(0, None)

    def _explain(self, error: Exception) -> str:
        remedy = "Check that it runs, and that the firewall allows this connection."
        return f"Cannot reach a node at {self._credentials.url} ({error}). {remedy}"


class _Progress:
    """Tells the node that this process is at work, and requests `interruption` once the job has ended.

    Args:
        tell: returns the job's state if it has ended.
    """

    def __init__(self, tell: Callable[[], str | None]):
        self.interruption = Interruption()
        self.job_state: str | None = None
        self._tell = tell
        self._done = threading.Event()

    def __enter__(self) -> None:
        threading.Thread(target=self._run, daemon=True).start()

    def __exit__(self, *_: Any) -> None:
        self._done.set()

    def _run(self) -> None:
        while not self._done.wait(PROGRESS_SECONDS):
            # One that is not heard is followed by the next.
            with contextlib.suppress(AlthingError):
                if state := self._tell():
                    self.job_state = state
                    self.interruption.request()


def pack(facts: Facts, arrays: Arrays) -> list[Any]:
    """Encodes a safetensors file in chunks: arrays without copying, and everything else as JSON in the metadata."""
    header: dict[str, Any] = {"__metadata__": {name: json.dumps(fact) for name, fact in facts.items()}}
    at, data = 0, []
    for name, values in arrays.items():
        kind = "U32" if values.dtype.kind == "u" else "F32"
        flat = numpy.ascontiguousarray(values, numpy.dtype("<u4" if kind == "U32" else "<f4")).reshape(-1)
        header[name] = {"dtype": kind, "shape": [len(flat)], "data_offsets": [at, at + flat.nbytes]}
        at += flat.nbytes
        if flat.size > 0:
            data.append(memoryview(flat).cast("B"))
    text = json.dumps(header).encode()
    text += b" " * (-len(text) % 8)
    return [struct.pack("<Q", len(text)), text, *data]
