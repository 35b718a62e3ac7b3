"""Measures the emulated links with plain TCP: the round trip, and the rates that four connections share."""

import socket
import statistics
import time
from concurrent.futures import ThreadPoolExecutor

from measurement import LINKS, say
from site_sockets import connect

PINGS = 7
# The rate is measured after TCP's slow start.
WARM_UP_SECONDS, SECONDS = 1.5, 1.5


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
