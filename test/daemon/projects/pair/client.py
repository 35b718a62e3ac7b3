"""A Flower client with 1,000 records that weights by its 8 batches. Each round adds its step to every parameter."""

import argparse
from pathlib import Path
from typing import Any

import flwr
import numpy

parser = argparse.ArgumentParser()
parser.add_argument("--step", type=float, default=1)
parser.add_argument("--size", type=int, default=3)
parser.add_argument("--fails", action="store_true")
args = parser.parse_args()
factor = float(Path("factor.txt").read_text()) if Path("factor.txt").exists() else 1


class Site(flwr.client.NumPyClient):  # type: ignore[misc]
    fits = 0

    def get_parameters(self, config: Any) -> list[Any]:
        return [numpy.zeros(args.size)]

    def fit(self, parameters: list[Any], config: Any) -> tuple[list[Any], int, dict[str, float]]:
        if args.fails:
            raise KeyError("no such column")
        self.fits += 1
        Path("fits.txt").write_text(str(self.fits))
        return [parameters[0] + factor * args.step], 8, {}

    def evaluate(self, parameters: list[Any], config: Any) -> tuple[float, int, dict[str, float]]:
        return float(parameters[0][0]), 2, {}


flwr.client.start_client(server_address="127.0.0.1:1", client=Site().to_client())
