"""Softmax regression for 8x8 digits."""

import numpy


def load_data(path):
    table = numpy.loadtxt(path, delimiter=",", skiprows=1)
    pixels, digits = table[:, :64] / 16, table[:, 64].astype(int)
    is_test = numpy.arange(len(digits)) % 5 == 0
    return (pixels[~is_test], digits[~is_test]), (pixels[is_test], digits[is_test])


def initial_weights():
    return [numpy.zeros((64, 10), numpy.float32), numpy.zeros(10, numpy.float32)]


def probabilities(weights, pixels):
    scores = numpy.exp(pixels @ weights[0] + weights[1])
    return scores / scores.sum(1, keepdims=True)


def train(start, pixels, digits, lr, epochs, proximal_mu=0.0):
    weights = start
    for _ in range(epochs):
        errors = (probabilities(weights, pixels) - numpy.eye(10)[digits]) / len(digits)
        gradients = [pixels.T @ errors, errors.sum(0)]
        weights = [w - lr * (g + proximal_mu * (w - s)) for w, g, s in zip(weights, gradients, start, strict=True)]
    return weights


def score(weights, pixels, digits):
    found = probabilities(weights, pixels)
    return float(-numpy.log(found[numpy.arange(len(digits)), digits]).mean()), float((found.argmax(1) == digits).mean())
