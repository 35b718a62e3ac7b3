"""Rates and two-by-two tables. scripts/rModelAnswers.ts writes counts.json.gz."""

import gzip
import json
import unittest
from pathlib import Path

from test_studies import needs_pandas, quietly

JOB = json.loads(gzip.decompress(Path(__file__).with_name("counts.json.gz").read_bytes()))


@needs_pandas
class TestCounts(unittest.TestCase):
    def test_lists_each_groups_rate_and_ratio(self) -> None:
        frame = quietly(JOB)["rates"].frame()
        rates, ratios = (frame[frame["measure"] == measure] for measure in ("rate", "rate ratio"))
        self.assertEqual(list(rates["events"]), [299, 18, 202, 79])
        self.assertAlmostEqual(ratios["estimate"].iloc[1], rates["estimate"].iloc[3] / rates["estimate"].iloc[1])

    def test_lists_the_crude_and_the_pooled_measures(self) -> None:
        frame = quietly(JOB)["table"].frame().set_index(["group", "measure"])
        self.assertAlmostEqual(frame["estimate"]["yes", "risk ratio"], (94 / 246) / (205 / 440))
        pooled = JOB["answer"]["analyses"][1]["groups"][1]["mantelHaenszel"]
        self.assertEqual(frame["pValue"]["yes", "Mantel-Haenszel odds ratio"], pooled["test"]["pValue"])
        self.assertEqual(frame["pValue"]["yes", "homogeneity"], pooled["homogeneity"]["pValue"])
