"""Measures the emulated links with plain TCP: the round trip, and the rates that four connections share."""

import socket
import statistics
import time
from concurrent.futures import ThreadPoolExecutor
from ctypes import CDLL

from measurement import FOLDER, LINKS, address_of, say

CLONE_NEWNET = 0x40000000
PINGS = 7
# The rate is measured after TCP's slow start.
WARM_UP_SECONDS, SECONDS = 1.5, 1.5


def socket_at(site: int) -> socket.socket:
    """Moves this thread to the site. A socket stays in the namespace that it was created in."""
    with open(FOLDER / f"site-{site}.net") as namespace:
        if CDLL(None).setns(namespace.fileno(), CLONE_NEWNET) != 0:
            raise OSError(f"cannot enter site {site}")
    return socket.socket()


def connect(sender: int, receiver: int) -> tuple[socket.socket, socket.socket]:
    with socket_at(receiver) as listener:
        listener.bind((address_of(receiver), 0))
        listener.listen()
        near = socket_at(sender)
        near.connect(listener.getsockname())
        return near, listener.accept()[0]


def round_trip_ms() -> float:
    near, far = connect(0, 1)
    times = []
    for _ in range(PINGS):
        started = time.monotonic()
        for sender, receiver in ((near, far), (far, near)):
            sender.send(b"x")
            receiver.recv(1)
        times.append(time.monotonic() - started)
    return 1000 * statistics.median(times)


def flood(near: socket.socket) -> None:
    try:
        while True:
            near.sendall(bytes(1 << 18))
    except OSError:
        near.close()


def received_bytes(far: socket.socket, start: float) -> int:
    total = 0
    with far:
        while time.monotonic() < start + SECONDS:
            size = len(far.recv(1 << 20))
            total += size if time.monotonic() > start else 0
    return total


def megabits_per_second(pairs: list[tuple[int, int]]) -> float:
    with ThreadPoolExecutor(2 * len(pairs)) as threads:
        ends = list(threads.map(lambda pair: connect(*pair), pairs))
        start = time.monotonic() + WARM_UP_SECONDS
        for near, _ in ends:
            threads.submit(flood, near)
        return 8 * sum(threads.map(lambda pair: received_bytes(pair[1], start), ends)) / SECONDS / 1e6


others = range(1, LINKS["sites"])
say(
    "result",
    roundTripMs=round_trip_ms(),
    uplink=megabits_per_second([(0, site) for site in others]),
    downlink=megabits_per_second([(site, 0) for site in others]),
)
