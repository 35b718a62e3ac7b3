"""Durations in the data frames that models predict from."""

import datetime
import unittest

from numpy.testing import assert_array_equal
from test_studies import needs_pandas

STAY = {"name": "stay", "kind": "number", "bounds": [0, 100], "missing": 0, "unreadable": "missing"}
STAYS = [datetime.timedelta(hours=36), None, datetime.timedelta(hours=-6)]


def read(column, dtype):
    import pandas
    from althing_node.columns import read_columns

    return read_columns([column], pandas.DataFrame({"stay": pandas.Series(STAYS, dtype=dtype)}))["stay"]


@needs_pandas
class TestDurations(unittest.TestCase):
    def test_converts_to_the_schemas_unit(self) -> None:
        for dtype in ("timedelta64[s]", "timedelta64[ns]", object):
            assert_array_equal(read({**STAY, "unit": "days"}, dtype), [1.5, float("nan"), -0.25])
            assert_array_equal(read({**STAY, "unit": "h"}, dtype), [36, float("nan"), -6])

    def test_refuses_a_schema_without_a_unit_of_time(self) -> None:
        for column in (STAY, {**STAY, "unit": "kg"}):
            self.assertRaisesRegex(ValueError, '"stay" holds durations', read, column, "timedelta64[ns]")
