"""Crude effects, counts of levels and subgroups. scripts/rModelAnswers.ts writes comparisons.json.gz."""

import gzip
import json
import unittest
from importlib.util import find_spec
from pathlib import Path

from test_studies import needs_pandas, quietly

JOB = json.loads(gzip.decompress(Path(__file__).with_name("comparisons.json.gz").read_bytes()))


@needs_pandas
class TestComparisons(unittest.TestCase):
    def test_has_the_nodes_tables_and_numbers(self) -> None:
        fit = quietly(JOB)[0]
        self.assertEqual(list(fit.crude["term"]), list(fit.params.index))
        self.assertEqual(list(fit.level_counts["events"]), [205, 94, 18, 202, 79])
        self.assertEqual(list(fit.subgroups["level"]), ["I", "II", "III", "FALSE", "TRUE"])
        self.assertEqual(list(fit.tables["Crude and adjusted hazard ratios"]["Records"])[:3], ["", "440", "246"])

    @unittest.skipUnless(find_spec("matplotlib"), "needs matplotlib")
    def test_plots_each_subgroup(self) -> None:
        from matplotlib.figure import Figure

        fit = quietly(JOB)[0]
        axes = fit.plot_subgroups(ax=Figure().subplots())
        labels = [label.get_text() for label in axes.get_yticklabels()]
        self.assertRegex(" | ".join(labels), r"Grade \(interaction p 0\.\d+\) \| I \(18/81\)")
        self.assertEqual(labels[0], "All records (299/686)")
        self.assertRegex(" | ".join(labels), r"\| age >= 55 \(interaction p .*\) \| no \(")
        self.assertEqual([label.get_fontweight() for label in axes.get_yticklabels()[:3]], ["bold", "bold", "normal"])
        level = fit.answer["subgroups"]["by"][0]["levels"][0]
        self.assertEqual(axes.lines[0].get_xdata()[2], level["coefficients"][0]["ratio"]["estimate"])
        with self.assertRaisesRegex(ValueError, "one of horThyes"):
            fit.plot_subgroups("pnodes")

    def test_finds_the_label_of_a_term_in_any_spacing(self) -> None:
        labels = {"I(age>=55)": {"label": "Older", "levels": {"yes": "55+"}}}
        study = quietly({**JOB, "spec": {**JOB["spec"], "labels": labels}})
        found = [study.label("I(age >= 55)", level) for level in (None, "FALSE", "TRUE")]
        self.assertEqual(found, ["Older", "no", "55+"])
