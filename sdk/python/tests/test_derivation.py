"""Derivations that a file holds are validated before they run."""

import unittest
from importlib.util import find_spec

from althing_node.expressions import MAX_STEPS, check_steps

AGE = {"name": "age", "kind": "number", "bounds": [0, 110]}
COLUMN = {"op": "column", "name": "age"}
IS_OLD = [COLUMN, {"op": "constant", "value": 65}, {"op": "less", "args": [1, 0]}]
OLD = {"name": "old", "steps": IS_OLD}
DESCRIBED = {
    "version": 1,
    "inputs": [AGE],
    "derived": [OLD],
    "features": {"scale": "unit", "columns": [{"name": "old", "kind": "yes-no", "missing": "no"}]},
}


class TestSteps(unittest.TestCase):
    def test_limit(self):
        check_steps([COLUMN] * MAX_STEPS, {"age"})
        for steps in ([], [COLUMN] * (MAX_STEPS + 1), "age"):
            self.assertRaisesRegex(ValueError, "needs 1 to", check_steps, steps, {"age"})

    def test_malformed(self):
        for step in (
            None,
            {"op": "sin", "args": [0]},
            {"op": "column", "name": "other"},
            {"op": "constant", "value": "1"},
            {"op": "constant", "value": 10**400},
            {"op": "abs", "args": [1]},
            {"op": "abs", "args": [-1]},
            {"op": "abs", "args": [0], "digits": 2},
            {"op": "add", "args": [0]},
            {"op": "lookup", "args": [0], "table": [[1]]},
        ):
            with self.subTest(step):
                self.assertRaisesRegex(ValueError, "step 2", check_steps, [COLUMN, step], {"age"})


@unittest.skipIf(find_spec("pandas") is None, "pandas is not installed")
class TestDerivation(unittest.TestCase):
    def inputs(self, described, **columns):
        import pandas
        from althing_node.derivation import Derivation

        return Derivation(described).network_inputs(pandas.DataFrame(columns)).tolist()

    def test_records(self):
        self.assertEqual(self.inputs(DESCRIBED, age=[65, 66], old=[True, False]), [[0, 0], [1, 0]])
        self.assertRaisesRegex(ValueError, "lack the columns", self.inputs, DESCRIBED, old=[True])
        self.assertRaisesRegex(ValueError, "Row 2 has no number", self.inputs, DESCRIBED, age=[65, None])

    def test_malformed(self):
        for change in (
            {"version": 3},
            {"inputs": []},
            {"inputs": [{**AGE, "kind": "text"}]},
            {"inputs": [{**AGE, "bounds": [1, 1]}]},
            {"derived": []},
            {"derived": [OLD, OLD]},
            {"features": None},
            {"cohort": {"inputs": [], "derived": [], "steps": IS_OLD}},
        ):
            with self.subTest(change):
                self.assertRaisesRegex(ValueError, "cannot be read", self.inputs, {**DESCRIBED, **change}, age=[1])
