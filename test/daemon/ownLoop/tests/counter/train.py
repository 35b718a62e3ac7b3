"""Each round adds `--step` to the weights, and the loss is their distance from 0.75."""

import argparse
import os
import threading
from pathlib import Path

import numpy
from althing_node.trainer import digest, serve

parser = argparse.ArgumentParser()
parser.add_argument("--step", type=float, default=0.125)
parser.add_argument("--hang-from", type=float, default=numpy.inf)
args = parser.parse_args()


class Counter:
    layout, base, epoch = (("w", [4]),), "00" * 32, True
    weights = numpy.zeros(4, numpy.float32)

    def read(self):
        return self.weights

    def write(self, parameters):
        self.weights = parameters.copy()

    def gradient_sum(self, records):
        return numpy.zeros(4)

    def evaluate(self, records, bound):
        return len(records) * abs(self.weights[0] - 0.75), len(records) * min(1, self.weights[0])

    def update(self, records, epochs, batch, learning_rate):
        print(f"trains from {self.weights[0]:.3f}")
        if self.weights[0] >= args.hang_from:
            threading.Event().wait()
        self.weights = self.weights + args.step
        return 1


model = Counter()
serve("counter", model, [digest(line) for line in Path(os.environ["ALTHING_RECORDS"]).read_bytes().splitlines()])
print(f"ends with {model.weights[0]:.3f}")
