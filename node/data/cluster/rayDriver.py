"""The node's Ray driver: `python rayDriver.py ADDRESS`. It carries sealed boxes, and is given no key.

It exchanges frames (frames.ts) with the node on standard input and output; driver.ts lists their headers. It exits
when its input ends, and Ray then ends its tasks. Ray ships `map_step` to the workers, which need no Python package of
Althing.
"""

from __future__ import annotations

import contextlib
import json
import os
import queue
import signal
import socket
import struct
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from concurrent.futures import Future
from typing import IO, Any
from urllib.parse import urlsplit

Frame = tuple[dict[str, Any], bytes]

RETRIES = 5
CONNECT_SECONDS = 10
REPORT_SECONDS = 5
MAX_HEADER_BYTES = 2**22

# In a Ray worker: its map process, kept between tasks because a start costs as much as reading 100 MB.
_warm: list[subprocess.Popen[bytes]] = []


def read_frame(pipe: IO[bytes]) -> Frame:
    """Raises EOFError if the pipe ends, and ValueError if it holds no frame."""

    def exactly(size_bytes: int) -> bytes:
        data = pipe.read(size_bytes)
        if len(data) < size_bytes:
            raise EOFError
        return data

    header_bytes, body_bytes = struct.unpack(">II", exactly(8))
    if header_bytes > MAX_HEADER_BYTES:
        raise ValueError("not a frame")
    return json.loads(exactly(header_bytes)), exactly(body_bytes)


def write_frame(pipe: IO[bytes], header: dict[str, Any], body: bytes = b"") -> None:
    text = json.dumps(header).encode()
    pipe.write(struct.pack(">II", len(text), len(body)) + text)
    pipe.write(body)
    pipe.flush()


def start_map_process() -> subprocess.Popen[bytes] | None:
    """Returns None if this machine has no `althing` that can serve. Raises EOFError if it is killed."""
    try:
        # What a crashing reader prints may quote a record, so it is kept from Ray's logs.
        process = subprocess.Popen(
            ["althing", "map-worker"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL
        )
    except (FileNotFoundError, PermissionError):
        return None
    try:
        read_frame(process.stdout)
        return process
    except (EOFError, ValueError):
        process.communicate()
        if process.returncode < 0:
            raise
        return None


def map_step(box: bytes) -> Frame:
    """Runs one sealed task on a worker. Raises if the map process ends, so that Ray retries the task."""
    host = socket.gethostname()
    process = _warm.pop() if _warm else start_map_process()
    if process is None:
        return {"host": host, "fault": "no_program"}, b""
    try:
        write_frame(process.stdin, {}, box)
        header, body = read_frame(process.stdout)
        if header.get("fault") == "lost":
            raise EOFError
    except BaseException:
        # Closes its input, on which it exits.
        process.communicate()
        raise
    if header.get("isStale"):
        process.communicate()
    else:
        _warm.append(process)
    return {**header, "host": host}, body


class Driver:
    """Turns the node's frames into Ray tasks, and their outcomes into frames."""

    def __init__(self, address: str, outbox: queue.SimpleQueue[Frame]) -> None:
        # Ray starts a cluster if it is given no port, and tries a closed port for minutes.
        head = urlsplit(address if "://" in address else f"//{address}")
        if head.port is None:
            raise ValueError("the address has no port")
        socket.create_connection((head.hostname, head.port), CONNECT_SECONDS).close()
        import ray

        ray.init(address=address, log_to_driver=False, logging_level="ERROR")
        # Ray's and Python's handlers end only the main thread, and the others would keep reporting a healthy driver.
        for number in (signal.SIGINT, signal.SIGTERM):
            signal.signal(number, signal.SIG_DFL)
        self._ray = ray
        self._step = ray.remote(num_cpus=1, max_retries=RETRIES, retry_exceptions=True)(map_step)
        self._outbox = outbox
        self._running: dict[int, ray.ObjectRef] = {}

    def report_workers(self) -> None:
        while True:
            workers = [
                {"id": node["NodeID"], "host": node["NodeManagerHostname"], "cpus": node["Resources"]["CPU"]}
                for node in self._ray.nodes()
                if node["Alive"] and node["Resources"].get("CPU", 0) >= 1
            ]
            self._outbox.put(({"kind": "workers", "workers": workers}, b""))
            time.sleep(REPORT_SECONDS)

    def run(self, task_id: int, box: bytes, worker: str | None) -> None:
        step = self._step
        if worker is not None:
            from ray.util.scheduling_strategies import NodeAffinitySchedulingStrategy

            # A probe asks for no CPU, so that it does not queue behind a pass.
            step = step.options(num_cpus=0, scheduling_strategy=NodeAffinitySchedulingStrategy(worker, soft=False))
        reference = self._running[task_id] = step.remote(box)
        reference.future().add_done_callback(lambda done: self._answer(task_id, done))

    def cancel(self, task_id: int) -> None:
        reference = self._running.pop(task_id, None)
        if reference is not None:
            self._ray.cancel(reference, force=True)

    def _answer(self, task_id: int, done: Future[Frame]) -> None:
        if self._running.pop(task_id, None) is not None:
            header, body = done.result() if done.exception() is None else ({"host": "", "fault": "lost"}, b"")
            self._outbox.put(({**header, "kind": "answer", "id": task_id}, body))


def main(address: str) -> None:
    os.environ["RAY_USAGE_STATS_ENABLED"] = "0"
    # Otherwise a call after a lost connection would start a cluster on this machine.
    os.environ["RAY_ENABLE_AUTO_CONNECT"] = "0"
    # Whatever Ray prints must not mix with the frames.
    to_node = os.fdopen(os.dup(1), "wb")
    os.dup2(2, 1)
    inbox: queue.SimpleQueue[Frame] = queue.SimpleQueue()
    outbox: queue.SimpleQueue[Frame] = queue.SimpleQueue()

    def reporting(work: Callable[[], None]) -> None:
        try:
            work()
        except BaseException as error:
            outbox.put(({"kind": "failed", "reason": f"{type(error).__name__}: {error}"}, b""))

    def in_thread(work: Callable[[], None]) -> None:
        threading.Thread(target=reporting, args=[work]).start()

    def receive() -> None:
        with contextlib.suppress(EOFError):
            while True:
                inbox.put(read_frame(sys.stdin.buffer))
        # The main thread may be waiting for a cluster that is gone.
        os._exit(0)

    def send() -> None:
        while True:
            write_frame(to_node, *outbox.get())

    def drive() -> None:
        driver = Driver(address, outbox)
        in_thread(driver.report_workers)
        while True:
            header, box = inbox.get()
            if header["kind"] == "run":
                driver.run(header["id"], box, header.get("worker"))
            else:
                driver.cancel(header["id"])

    in_thread(receive)
    in_thread(send)
    reporting(drive)


if __name__ == "__main__":
    main(sys.argv[1])
