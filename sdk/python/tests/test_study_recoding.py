"""Predictions from terms that recode a column."""

import unittest
from typing import Any

import numpy
import pandas
from althing_node.study.predictions import predictions
from numpy.testing import assert_array_equal

DATA = pandas.DataFrame({"x": [0, 1, 2, 3, 4, numpy.nan]})
X = {"column": "x"}
NA = numpy.nan


def compute(call: str, *operands: Any) -> Any:
    predictor = {"columns": [{"call": call, "of": operands}]}
    answer = {"predictor": predictor, "coefficients": [{"estimate": 1}], "covariance": [[1]]}
    return predictions(answer, DATA, None, True, {})["fit"].to_numpy()


class RecodedTerms(unittest.TestCase):
    def test_cut_closes_the_ends_as_r_does(self) -> None:
        assert_array_equal(compute("cut", X, 1, 0, 1, 2, 3), [NA, NA, 0, 1, NA, NA])
        assert_array_equal(compute("cut", X, 1, 1, 1, 2, 3), [NA, 0, 0, 1, NA, NA])
        assert_array_equal(compute("cut", X, 0, 0, 1, 2, 3), [NA, 0, 1, NA, NA, NA])
        assert_array_equal(compute("cut", X, 0, 1, 1, 2, 3), [NA, 0, 1, 1, NA, NA])

    def test_other_calls_keep_missing_values(self) -> None:
        assert_array_equal(compute("lookup", X, 1, -1, 0), [1, NA, 0, NA, NA, NA])
        assert_array_equal(compute("ifelse", {"call": ">", "of": [X, 2]}, 9, X), [0, 1, 2, 9, 9, NA])
        assert_array_equal(compute("pmin", X, 2), [0, 1, 2, 2, 2, NA])
        assert_array_equal(compute("is.na", X), [0, 0, 0, 0, 0, 1])
