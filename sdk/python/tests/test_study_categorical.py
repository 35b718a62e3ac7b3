"""Ordinal and multinomial fits, against R's. scripts/sdkCategoricalAnswers.ts writes categorical.json.gz."""

import gzip
import json
import unittest
from importlib.util import find_spec
from pathlib import Path

import numpy
from numpy.testing import assert_allclose
from test_studies import StoredNode, needs_pandas, quietly

JOB = json.loads(gzip.decompress(Path(__file__).with_name("categorical.json.gz").read_bytes()))
IN_R = JOB["inR"]
NEW = IN_R["newdata"]
STUDY = quietly(JOB)


class TestCalls(unittest.TestCase):
    def test_submits_the_analyses(self) -> None:
        node = StoredNode(JOB)
        node.polr("pain ~ arm", "trial", order=("no", "mild", "bad"), proportional_odds_test=False)
        keys = {"formula": "pain ~ arm", "order": ["no", "mild", "bad"], "proportionalOddsTest": False}
        self.assertEqual(node.calls["submit"]["spec"]["analyses"], [{"kind": "ordinal", **keys}])

        node.multinom("to ~ arm", "trial", reference={"to": "home"})
        expected = {"kind": "multinomial", "formula": "to ~ arm", "reference": {"to": "home"}}
        self.assertEqual(node.calls["submit"]["spec"]["analyses"], [expected])


@needs_pandas
class TestFits(unittest.TestCase):
    def test_predicts_as_r_does(self) -> None:
        for name, levels in [("ordered", ["I", "II", "III"]), ("unordered", ["II", "I", "III"])]:
            found = STUDY[name].predict(NEW)
            self.assertEqual(list(found.columns), levels)
            assert_allclose(found, numpy.array(IN_R[name]["probs"], dtype=float), rtol=1e-4)
            assert_allclose(STUDY[name].aic, IN_R[name]["aic"])
        assert_allclose(STUDY["empty"].predict({"age": [50]}), [numpy.array([81, 444, 161]) / 686])

    def test_keeps_the_probabilities_of_extreme_rows(self) -> None:
        for name in ("ordered", "unordered"):
            assert_allclose(STUDY[name].predict({**NEW, "age": [1e7, -1e7, 50, 50, 50]}).sum(axis=1), 1)

    def test_reads_an_ordinal_fit(self) -> None:
        fit = STUDY["ordered"]
        assert_allclose(fit.odds_ratios, numpy.exp(IN_R["ordered"]["coef"]), rtol=1e-5)
        assert_allclose(fit.thresholds[["I|II", "II|III"]], IN_R["zeta"], rtol=1e-5)
        self.assertEqual(list(fit.proportional_odds["degreesOfFreedom"]), [1, 1, 2, 2, 6])

    def test_reads_a_multinomial_fit(self) -> None:
        fit = STUDY["unordered"]
        assert_allclose(fit.odds_ratios.T, numpy.exp(IN_R["unordered"]["coef"]), rtol=1e-5)
        assert_allclose(fit.conf_int().loc["III:horThyes"], IN_R["intervals"], atol=1e-5)
        self.assertEqual(list(fit.anova()["degreesOfFreedom"]), [2, 2, 4])
        self.assertEqual(list(fit.predict(NEW, "link").columns), ["I", "III"])

    def test_refuses_what_it_cannot_predict(self) -> None:
        predict = STUDY["unordered"].predict
        self.assertRaisesRegex(ValueError, "no column 'horTh'", predict, {"age": [50]})
        self.assertRaisesRegex(ValueError, "not support `se_fit`", predict, NEW, se_fit=True)

    @unittest.skipIf(find_spec("matplotlib") is None, "matplotlib is not installed")
    def test_plots_one_equation(self) -> None:
        from matplotlib.figure import Figure

        self.assertEqual(len(STUDY["ordered"].plot(ax=Figure().subplots()).get_yticklabels()), 4)
        for term in (None, "age"):
            ax = STUDY["unordered"].plot(term, Figure().subplots(), outcome="III")
            self.assertEqual(ax.get_title(), "III versus II")
        self.assertRaisesRegex(ValueError, "one of I, III", STUDY["unordered"].plot, outcome="II")
