"""Moves the bytes of a reduce-scatter and an all-gather over plain TCP, without computing or encrypting anything."""

import itertools
import socket
import time
from concurrent.futures import ThreadPoolExecutor

from measurement import LINKS, SETTING, say
from site_sockets import connect

SITES = LINKS["sites"]
SLICE = bytes(SETTING["vectorBytes"] // SITES)
# Lets the benchmark read the links' counters between two rounds.
PAUSE_SECONDS = 1


def receive(end: socket.socket) -> None:
    buffer, left = bytearray(1 << 18), len(SLICE)
    while left > 0:
        size = end.recv_into(buffer, min(left, len(buffer)))
        if size == 0:
            raise ConnectionError("a slice ended early")
        left -= size


def all_reduce(ends: list[socket.socket]) -> None:
    """One site's round. It sends its summed slice once it has that slice of every input."""
    senders = {end: ThreadPoolExecutor(1) for end in ends}
    receivers = {end: ThreadPoolExecutor(1) for end in ends}
    phases = [[receivers[end].submit(receive, end) for end in ends] for _ in ("scatter", "gather")]
    for slices in phases:
        for end in ends:
            senders[end].submit(end.sendall, SLICE)
        for awaited in slices:
            awaited.result()


def main() -> None:
    ends: list[list[socket.socket]] = [[] for _ in range(SITES)]
    for pair in itertools.combinations(range(SITES), 2):
        for site, end in zip(pair, connect(*pair), strict=True):
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            ends[site].append(end)
    with ThreadPoolExecutor(SITES) as sites:
        for number in range(1, SETTING["rounds"] + 1):
            list(sites.map(all_reduce, ends))
            say("round", round=number)
            time.sleep(PAUSE_SECONDS)
    say("result")


main()
