"""A Flower client with 1,000 records that weights by its 8 batches. Each round adds its step to every parameter."""

import argparse
from pathlib import Path

import flwr
import numpy

parser = argparse.ArgumentParser()
parser.add_argument("--step", type=float, default=1)
parser.add_argument("--size", type=int, default=3)
parser.add_argument("--fails", action="store_true")
args = parser.parse_args()
factor = float(Path("factor.txt").read_text()) if Path("factor.txt").exists() else 1


class Site(flwr.client.NumPyClient):
    fits = 0

    def get_parameters(self, config):
        return [numpy.zeros(args.size)]

    def fit(self, parameters, config):
        if args.fails:
            raise KeyError("no such column")
        self.fits += 1
        Path("fits.txt").write_text(str(self.fits))
        return [parameters[0] + factor * args.step], 8, {}

    def evaluate(self, parameters, config):
        return float(parameters[0][0]), 2, {}


flwr.client.start_client(server_address="127.0.0.1:1", client=Site().to_client())
