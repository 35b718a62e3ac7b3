"""Accelerated failure time models, against R's. scripts/sdkAftAnswers.ts writes aft.json.gz."""

import gzip
import json
import unittest
import warnings
from pathlib import Path

import numpy
from numpy.testing import assert_allclose
from test_studies import StoredNode, needs_pandas, quietly

JOB = json.loads(gzip.decompress(Path(__file__).with_name("aft.json.gz").read_bytes()))
NEW = JOB["inR"]["newdata"]
STUDY = quietly(JOB)


class TestCalls(unittest.TestCase):
    def test_submits_the_analyses(self) -> None:
        node = StoredNode(JOB)
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            node.survreg("Surv(t, e) ~ x", "trial", "lognormal", horizon=365)
            expected = {"kind": "aft", "formula": "Surv(t, e) ~ x", "distribution": "lognormal", "horizon": 365}
            self.assertEqual(node.calls["submit"]["spec"]["analyses"], [expected])

            node.glm("y ~ x", "trial", correlation="exchangeable")
            self.assertEqual(node.calls["submit"]["spec"]["analyses"][0]["correlation"], "exchangeable")


@needs_pandas
class TestFits(unittest.TestCase):
    def test_equals_survreg(self) -> None:
        for name, known in JOB["inR"]["fits"].items():
            with self.subTest(name):
                fit = STUDY[name]
                assert_allclose(fit.time_ratios, numpy.exp(known["coef"]), rtol=1e-5)
                assert_allclose([fit.scale, fit.aic, fit.events], [known["scale"], known["aic"], 299], rtol=1e-5)
                assert_allclose(fit.predict(NEW), numpy.array(known["response"], dtype=float), rtol=1e-5)
                quantiles = numpy.column_stack([fit.predict_quantile(NEW, 0.1), fit.predict_quantile(NEW)])
                assert_allclose(quantiles, numpy.array(known["quantiles"], dtype=float), rtol=1e-5)

    def test_refuses_a_share_outside_its_range(self) -> None:
        with self.assertRaisesRegex(ValueError, "between 0 and 1"):
            STUDY["weibull"].predict_quantile(NEW, 1)

    def test_reports_the_working_correlation(self) -> None:
        self.assertEqual(STUDY["gee"].working_correlation["structure"], "exchangeable")
