"""Logistic regression for 8x8 digits."""

import zlib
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
    """Reads 64 pixels and the digit from each row. A hash of its pixels puts one row in five in the test set."""
    table = numpy.loadtxt(path, delimiter=",", skiprows=1)
    pixels, digits = table[:, :64] / 16, table[:, 64].astype(int)
    is_test = numpy.array([zlib.crc32(row.tobytes()) % 5 == 0 for row in pixels])
    return (pixels[~is_test], digits[~is_test]), (pixels[is_test], digits[is_test])
