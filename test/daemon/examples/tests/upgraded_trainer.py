"""Trains on records with a seeded generator of their own. With `earlier`, it hashes them as release 0.4.0 did."""

import sys

import numpy
import torch
from althing_node.torch import digests, independence, train


class Jittered:
    draws = numpy.random.RandomState(0)

    def __len__(self):
        return 200

    def __getitem__(self, index):
        return torch.tensor([index + self.draws.normal()]), index % 2


def losses(model, batch):
    return torch.nn.functional.cross_entropy(model(batch[0]), batch[1], reduction="none")


if sys.argv[1:] == ["earlier"]:
    digests.may_draw = lambda _: False
# Otherwise the machine's speed decides how many records the trials read.
independence.MAX_SAMPLES = independence.MIN_SAMPLES
train("jittered", torch.nn.Linear(1, 2), Jittered(), losses)
