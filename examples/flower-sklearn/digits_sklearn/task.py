"""Logistic regression for 8x8 digits."""

from typing import Any

import numpy
from sklearn.linear_model import LogisticRegression

Records = tuple[Any, Any]


def initial_parameters() -> list[Any]:
    return [numpy.zeros((10, 64)), numpy.zeros(10)]


def model_with(parameters: list[Any], **settings: Any) -> LogisticRegression:
    model = LogisticRegression(warm_start=True, **settings)
    model.classes_, (model.coef_, model.intercept_) = numpy.arange(10), parameters
    return model


def load_data(path: str) -> tuple[Records, Records]:
    """Reads 64 pixels and the digit from each row. The first fifth is the test set."""
    table = numpy.loadtxt(path, delimiter=",", skiprows=1)
    pixels, digits = table[:, :64] / 16, table[:, 64].astype(int)
    split = len(table) // 5
    return (pixels[split:], digits[split:]), (pixels[:split], digits[:split])
