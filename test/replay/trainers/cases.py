"""Trainers for the replay audit. Each line of input names a case and its records; the case then serves the node.

A record has six numbers `x`, a label `y`, perhaps a `fault` that says where it raises, and perhaps a `person`.
"""

import gc
import json
import logging
import random
import sys
import tempfile
import warnings
from concurrent.futures import ThreadPoolExecutor

import numpy
import torch
from althing_node import sklearn as with_sklearn
from althing_node import torch as with_torch
from althing_node.torch import independence
from althing_node.trainer import digest, serve
from torch import nn
from torch.nn import functional

NAME = "replay"
FAULTS = [None, "read", "collate", "backward", "correct", "exit"]
torch.set_num_threads(1)
# The fewest samples that a slow machine would take: the outcome then does not depend on the clock.
independence.MAX_SAMPLES = independence.MIN_SAMPLES
warnings.simplefilter("ignore")
logging.disable(logging.CRITICAL)


def numbers(record):
    return [float(one) for one in record["x"]]


def persons_of(records):
    return [record["person"] for record in records] if "person" in records[0] else None


class Records(torch.utils.data.Dataset):
    """Items of inputs, label and fault. A missing value raises when it is read."""

    def __init__(self, records, inputs):
        self.records, self.inputs = records, inputs

    def __len__(self):
        return len(self.records)

    def __getitem__(self, index):
        record = self.records[index]
        if record.get("fault") == "read":
            raise OSError("unreadable")
        if record.get("fault") == "exit":
            sys.exit(1)
        inputs = self.inputs(torch.tensor(numbers(record)))
        return (None if record.get("fault") == "collate" else inputs), record["y"], FAULTS.index(record.get("fault"))


class Augmented(Records):
    """Negates an item if `is_known(index, record)` finds that its random numbers follow a known seed.

    With secret seeds no item changes, so that the sums can be compared.
    """

    def __init__(self, records, is_known):
        super().__init__(records, lambda x: x)
        self.is_known = is_known

    def __getitem__(self, index):
        inputs, *rest = super().__getitem__(index)
        return (-inputs if self.is_known(index, self.records[index]) and inputs is not None else inputs), *rest


def first_numbers(seed):
    """Drawn in each way that a script may seed."""
    numpy.random.seed(seed)
    torch.manual_seed(seed)
    own = torch.Generator().manual_seed(seed)
    return numpy.random.random(), random.Random(seed).random(), *(torch.rand(1, dtype=torch.float64, generator=one).item() for one in (None, own))


KNOWN = [first_numbers(seed) for seed in range(64)]
POOL = ThreadPoolExecutor(1)


def follows(seed):
    return any(one == known for one, known in zip(first_numbers(seed), KNOWN[seed]))


def augmented(is_known):
    return lambda records: with_torch.train(NAME, dense(), Augmented(records, is_known), entropy, correct=right, batch=16)


class FailsBackward(torch.autograd.Function):
    @staticmethod
    def forward(ctx, values, fails):
        ctx.fails = fails
        return values.clone()

    @staticmethod
    def backward(ctx, returned):
        if ctx.fails:
            raise ValueError("backward")
        return returned, None


class Module(nn.Module):
    def __init__(self, forward, **parts):
        super().__init__()
        self.compute = forward
        for name, part in parts.items():
            setattr(self, name, part)

    def forward(self, values):
        return self.compute(self, values)


def entropy(model, batch):
    scores = FailsBackward.apply(model(batch[0]), bool((batch[2] == FAULTS.index("backward")).any()))
    return functional.cross_entropy(scores.float(), batch[1], reduction="none")


def right(model, batch):
    if (batch[2] == FAULTS.index("correct")).any():
        raise KeyError("correct")
    return model(batch[0]).argmax(-1) == batch[1]


def pytorch(build, inputs=lambda x: x, losses=entropy, correct=right, **options):
    return lambda records: with_torch.train(NAME, build(), Records(records, inputs), losses, persons=persons_of(records), correct=correct, batch=16, **options)


def dense():
    return nn.Sequential(nn.Linear(6, 8), nn.Tanh(), nn.Linear(8, 2))


def words(x):
    """Values far from zero give numbers that no table has."""
    return (x.nan_to_num(1e6).clamp(-1e6, 1e6) * 1.5 + 8).long()


def tied():
    model = Module(lambda model, x: model.write(model.read(x).tanh()).mean(1), read=nn.Embedding(16, 8), write=nn.Linear(8, 16, bias=False))
    model.write.weight = model.read.weight
    return model


def attention():
    layer = nn.TransformerEncoderLayer(2, 1, 4, dropout=0, batch_first=True)
    return Module(lambda model, x: model.head(model.layer(x).mean(1)), layer=layer, head=nn.Linear(2, 2))


def twice():
    """One layer on two nearly equal inputs: the terms of its gradient cancel."""
    return Module(lambda model, x: model.layer(x[:, [0, 1, 2]]) - model.layer(x[:, [0, 4, 5]]), layer=nn.Linear(3, 2, bias=False))


def centred():
    return Module(lambda model, x: model.rest(x - x.mean(0) if model.training else x), rest=nn.Sequential(nn.Linear(6, 2), nn.Dropout(0.1)))


def rescaled():
    """Mixes records only if one is an outlier."""
    return Module(lambda model, x: model.rest(x / x.abs().max() if x.abs().max() > 100 else x), rest=dense())


def remembering(rest=dense):
    """Scales by the largest value so far, which it keeps in a buffer."""

    def forward(model, x):
        if x.abs().max() > 100:
            model.scale.fill_(x.abs().max())
        return model.rest(x / model.scale)

    model = Module(forward, rest=rest())
    model.register_buffer("scale", torch.ones(()))
    return model


def daily(model, batch):
    return right(model, batch)[:, None].expand(-1, 30)


def above_median(model, batch):
    scores = model(batch[0])[:, 1]
    return (scores > scores.median()) == batch[1]


def hugging_face(records):
    from althing_node import transformers as with_transformers
    from transformers import BertConfig, BertForSequenceClassification, Trainer, TrainingArguments

    def padded(items):
        texts = nn.utils.rnn.pad_sequence([item[0] for item in items], batch_first=True)
        return {"input_ids": texts, "attention_mask": (texts != 0).long(), "labels": torch.tensor([item[1] for item in items])}

    sizes = {"hidden_size": 8, "num_hidden_layers": 1, "num_attention_heads": 2, "intermediate_size": 8, "vocab_size": 17}
    model = BertForSequenceClassification(BertConfig(hidden_dropout_prob=0, attention_probs_dropout_prob=0, **sizes))
    texts = Records(records, lambda x: 1 + words(x)[: 3 + int(x[1] > 0) + 2 * int(x[2] > 1)])
    with tempfile.TemporaryDirectory() as folder:
        args = TrainingArguments(folder, per_device_train_batch_size=16, use_cpu=True, report_to=[], remove_unused_columns=False)
        with_transformers.train(NAME, Trainer(model=model, args=args, train_dataset=texts, data_collator=padded), persons=persons_of(records))


def scikit_learn(grouped):
    def train(records):
        from sklearn.linear_model import LogisticRegression
        from sklearn.neural_network import MLPClassifier

        inputs, labels = numpy.array([numbers(one) for one in records]), numpy.array([one["y"] for one in records])
        if not grouped:
            return with_sklearn.train(NAME, MLPClassifier((4,), random_state=0), inputs, labels, classes=[0, 1], persons=persons_of(records))
        # Two rows a person. For an extreme record they have different labels, and their gradients cancel.
        other = numpy.where(numpy.abs(inputs).max(1) > 1e9, 1 - labels, labels)
        people = numpy.tile(numpy.arange(len(labels)), 2)
        with_sklearn.train(NAME, LogisticRegression(), numpy.tile(inputs, (2, 1)), numpy.r_[labels, other], classes=[0, 1], groups=people)

    return train


class LeastSquares:
    """A model without any library, and without any care for bad records."""

    layout = [("weights", [6])]
    base = "00" * 32

    def __init__(self, records):
        self.records, self.weights = records, numpy.full(6, 0.1)

    def read(self):
        return self.weights.astype(numpy.float32)

    def write(self, parameters):
        self.weights = parameters.astype(float)

    def errors(self, indices):
        chosen = [self.records[index] for index in indices]
        if any(one.get("fault") for one in chosen):
            raise ValueError("fault")
        inputs = numpy.array([numbers(one) for one in chosen])
        return inputs, inputs @ self.weights - numpy.array([-1, 1])[[one["y"] for one in chosen]]

    def clipped_sum(self, indices, norm):
        inputs, errors = self.errors(indices)
        norms = numpy.abs(errors) * numpy.linalg.norm(inputs, axis=1)
        return inputs.T @ (errors * numpy.minimum(1, norm / norms)), int((norms <= norm).sum())

    def gradient_sum(self, indices):
        inputs, errors = self.errors(indices)
        return inputs.T @ errors

    def evaluate(self, indices, bound):
        errors = self.errors(indices)[1]
        return float(numpy.minimum(bound, errors**2).sum()), int((numpy.abs(errors) < 1).sum())


CASES = {
    "dense": pytorch(dense),
    "convolution": pytorch(lambda: nn.Sequential(nn.Conv1d(1, 4, 3), nn.GroupNorm(2, 4), nn.Flatten(), nn.Linear(16, 2)), lambda x: x[None]),
    "tied embedding": pytorch(tied, words),
    "attention": pytorch(attention, lambda x: x.view(3, 2)),
    "bfloat16": pytorch(lambda: dense().bfloat16(), lambda x: x.bfloat16()),
    "layer used twice": pytorch(twice),
    "batch mean under dropout": pytorch(centred),
    "rescaled by an outlier": pytorch(rescaled),
    "buffer set by an outlier": pytorch(remembering),
    "batch mean and a buffer set by an outlier": pytorch(lambda: remembering(centred)),
    "rarely seeded": augmented(lambda index, _: index % 7 == 3 and follows(index)),
    "seeded in a thread": augmented(lambda index, _: index % 7 == 3 and POOL.submit(follows, index).result()),
    "same seed for all but an outlier": augmented(lambda _, record: follows(int(record["x"][1] == 60))),
    "30 answers a record": pytorch(dense, correct=daily),
    "answers by the batch median": pytorch(dense, correct=above_median),
    "own metrics": pytorch(dense, metrics={"unbounded": lambda _, batch: 1e3 * batch[0][:, 0], "median": above_median}),
    "Hugging Face": hugging_face,
    "scikit-learn": scikit_learn(False),
    "scikit-learn with groups": scikit_learn(True),
    "generic": lambda records: serve(NAME, LeastSquares(records), [digest(json.dumps(one).encode()) for one in records]),
}

for line in sys.stdin:
    request = json.loads(line)
    # Each case searches all objects for generators. This spares it those of the libraries and of earlier cases.
    gc.freeze()
    torch.manual_seed(0)
    try:
        CASES[request["name"].removesuffix(" with persons")](request["records"])
        print("finished", flush=True)
    except (Exception, SystemExit) as error:
        print(type(error).__name__, flush=True)
