"""Absolute risks of a study, against R's. scripts/sdkRiskAnswers.ts writes risks.json.gz."""

import gzip
import json
import unittest
from pathlib import Path

import althing_node as althing
from numpy.testing import assert_allclose
from test_studies import needs_pandas, quietly

JOB = json.loads(gzip.decompress(Path(__file__).with_name("risks.json.gz").read_bytes()))
IN_R = JOB["inR"]
NEW = IN_R["newdata"]
STUDY = quietly(JOB)


@needs_pandas
class TestRisks(unittest.TestCase):
    def test_predicts_survival_close_to_survfit(self) -> None:
        found = STUDY["stratified"].predict_survival(NEW)
        self.assertEqual(list(found.index), [(0, 365), (0, 1825), (1, 365), (1, 1825)])
        assert_allclose(found.to_numpy().T, [IN_R[key] for key in ("surv", "std.err", "lower", "upper")], atol=0.007)

    def test_has_no_interval_at_other_times_and_no_estimate_after_the_follow_up(self) -> None:
        with self.assertWarnsRegex(althing.AnswerWarning, "standard errors"):
            near = STUDY["stratified"].predict_survival(NEW, [1824])
        assert_allclose(near["estimate"], IN_R["surv"][1::2], atol=0.02)
        self.assertTrue(near["lower"].isna().all())
        with self.assertWarnsRegex(althing.AnswerWarning, "beyond the follow-up"):
            self.assertTrue(STUDY["stratified"].predict_survival(NEW, [5000])["estimate"].isna().all())

    def test_lists_absolute_effects(self) -> None:
        for name in ("risks", "odds"):
            effects = STUDY[name].absolute_effects
            self.assertEqual(list(effects["measure"]), ["estimate", "estimate", "difference", "ratio"])
            first, second, *contrasts = effects["estimate"]
            assert_allclose(contrasts, [second - first, second / first])
        self.assertEqual(list(STUDY["curves"].absolute_effects["quantity"]), 2 * ["risk"] + 4 * ["restricted mean"])
        self.assertIsNone(STUDY["periods"].absolute_effects)

    def test_a_fit_with_periods_has_their_test_and_does_not_predict(self) -> None:
        fit = STUDY["periods"]
        self.assertEqual(list(fit.equal_periods.index), ["horTh"])
        for predict in (fit.predict, fit.predict_survival):
            with self.assertRaisesRegex(althing.AlthingError, "split_at"):
                predict(NEW)
