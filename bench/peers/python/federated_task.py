"""The testnet's jobs in NumPy, for Flower and FLARE: DP-FedSGD of a tanh perceptron, evaluated in every round.

Samples and noise are seeded, so that the result can be checked against a replay in one process.
"""

from functools import cache

import numpy as np
from measurement import FOLDER, SETTING, say

SITES = SETTING["sites"]
JOBS = {job["name"]: job for job in SETTING["jobs"]}
HELD_OUT_FRACTION = 0.2
# Flower rounds updates to 22 bits.
TOLERANCE = 1e-3
TRAINED = FOLDER / "trained"


@cache
def _records(name, site):
    path = f"{JOBS[name]['records']}-{site}"
    labels = np.fromfile(f"{path}.labels", np.float32).astype(int)
    return np.fromfile(f"{path}.features", np.float32).reshape(len(labels), -1), labels


def _shapes(name):
    widths = JOBS[name]["widths"]
    return [(inputs + 1, outputs) for inputs, outputs in zip(widths, widths[1:])]


def _layers(name, parameters):
    """Views of shape [inputs + 1, outputs]; the last row is the bias."""
    shapes = _shapes(name)
    ends = np.cumsum([rows * columns for rows, columns in shapes])
    return [part.reshape(shape) for part, shape in zip(np.split(parameters, ends), shapes)]


def _forward(layers, features):
    """The input of every layer, and the logits."""
    inputs = [features]
    for layer in layers[:-1]:
        inputs.append(np.tanh(inputs[-1] @ layer[:-1] + layer[-1]))
    return inputs, inputs[-1] @ layers[-1][:-1] + layers[-1][-1]


def site_update(name, site, round_number, parameters):
    """A site's noised sum of clipped gradients over the expected batch, and its accuracy on held-out records."""
    job, layers = JOBS[name], _layers(name, parameters)
    features, labels = _records(name, site)
    held_out = round(len(labels) * HELD_OUT_FRACTION)
    accuracy = np.mean(_forward(layers, features[:held_out])[1].argmax(1) == labels[:held_out])

    random = np.random.default_rng([site, round_number])
    rows = held_out + np.flatnonzero(random.random(len(labels) - held_out) < job["samplingRate"])
    inputs, logits = _forward(layers, features[rows])
    error = np.exp(logits - logits.max(1, keepdims=True))
    error /= error.sum(1, keepdims=True)
    error[np.arange(len(rows)), labels[rows]] -= 1
    errors = [error]
    for layer, activation in zip(layers[:0:-1], inputs[:0:-1]):
        errors.insert(0, (errors[0] @ layer[:-1].T) * (1 - activation**2))

    norms = np.sqrt(sum(((x**2).sum(1) + 1) * (e**2).sum(1) for x, e in zip(inputs, errors)))
    factors = (job["clippingNorm"] / np.maximum(norms, job["clippingNorm"]))[:, None]
    clipped = [e * factors for e in errors]
    total = np.concatenate([np.vstack([x.T @ e, e.sum(0)]).ravel() for x, e in zip(inputs, clipped)])
    sigma = job["noiseMultiplier"] * job["clippingNorm"] / SITES**0.5
    if sigma > 0:
        total += sigma * random.standard_normal(len(total), np.float32)
    return total / job["expectedBatch"], float(accuracy)


class GlobalModel:
    """The server's parameters, moved by SGD with momentum."""

    def __init__(self, name):
        self.name = name
        random = np.random.default_rng(0)
        layers = [random.normal(0, rows**-0.5, rows * columns) for rows, columns in _shapes(name)]
        self.parameters = np.concatenate(layers).astype(np.float32)
        self._velocity = np.zeros_like(self.parameters)

    def step(self, summed_updates):
        job = JOBS[self.name]
        self._velocity = job["momentum"] * self._velocity + summed_updates.astype(np.float32)
        self.parameters = self.parameters - job["serverLearningRate"] * self._velocity

    def save(self):
        np.save(FOLDER / f"{self.name}.npy", self.parameters)


def check_models():
    """Ends the measurement well only if every saved model equals its replay."""
    for name, job in JOBS.items():
        model = GlobalModel(name)
        for number in range(1, job["rounds"] + 1):
            model.step(sum(site_update(name, site, number, model.parameters)[0] for site in range(SITES)))
        np.testing.assert_allclose(np.load(FOLDER / f"{name}.npy"), model.parameters, atol=TOLERANCE)
    say("result")
