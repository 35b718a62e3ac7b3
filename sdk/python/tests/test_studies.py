"""Studies and the frames of statistics jobs, against stored answers.

answers.json.gz holds studies of the GBSG2 table (test/vectors/study) as `job.show` returns them, and answers of the
conformance suite's queries and programs. The reference numbers are from statsmodels, on the pooled table.
"""

import contextlib
import gzip
import io
import json
import sys
import tempfile
import unittest
import warnings
from importlib.util import find_spec
from pathlib import Path
from unittest import mock

import althing_node as althing
from althing_node.study import calls
from numpy.testing import assert_allclose

STORED = json.loads(gzip.decompress(Path(__file__).with_name("answers.json.gz").read_bytes()))
STUDIES, STATISTICS = STORED["studies"], STORED["statistics"]
needs_pandas = unittest.skipIf(find_spec("pandas") is None, "pandas is not installed")


class StoredNode(althing.Node):
    """Answers from a stored job, and keeps the parameters of each method's last call."""

    def __init__(self, job, **answers):
        super().__init__("unused", "token")
        self.calls = {}
        self.answers = {"check": {"problems": []}, "submit": job, "status": job, "show": job, **answers}

    def _fetch(self, method, path, body=None, timeout=None):
        name = path.rpartition("/")[2].removeprefix("job.")
        self.calls[name] = json.loads(body)
        return json.dumps(self.answers[name]).encode()


def quietly(job):
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        return StoredNode(job).results("3f2a")


@needs_pandas
class TestResults(unittest.TestCase):
    def test_agrees_with_statsmodels(self):
        fit = quietly(STUDIES["exact"])[1]
        found = [fit.params["age"], fit.bse["age"], fit.pvalues["age"], fit.cov_params().loc["age", "(Intercept)"], fit.llf]
        assert_allclose(found, [0.00502078, 0.00803516, 0.5320687, -0.00336023, -458.30003], rtol=1e-5)
        assert_allclose(fit.conf_int().loc["age"], [-0.01072785, 0.02076942], rtol=1e-5)
        assert_allclose(fit.conf_int(0.1).loc["age"], [-0.00819589, 0.01823745], rtol=1e-5)
        self.assertEqual((fit.nobs, fit.family), (686, "binomial"))
        self.assertRaises(ValueError, fit.conf_int, 1)

    @unittest.skipIf(find_spec("scipy") is None, "SciPy is not installed")
    def test_uses_students_t_for_least_squares(self):
        assert_allclose(quietly(STUDIES["exact"])["size"].conf_int(0.1).loc["age"], [-0.15301623, 0.02472101], rtol=1e-5)

    def test_gives_each_kind_as_a_frame(self):
        table, _, curves, cox, _, propensity = study = quietly(STUDIES["exact"])
        self.assertEqual(table.frame().query("level == 'II'")["count"].tolist(), [444, 281, 163])
        self.assertEqual(curves.frame().groupby("group")["events"].sum().to_dict(), {"no": 205, "yes": 94})
        self.assertEqual(curves.medians["estimate"].isna().tolist(), [False, True])
        self.assertLess(cox.hazard_ratios["horThyes"], 1)
        self.assertLess(abs(propensity.balance.loc["age", "after"]), 0.1)
        self.assertEqual(list(study.frame()["analysis"].unique()), [0, 1, 2, 3, "size", "ipw"])
        self.assertTrue(althing.frame(STUDIES["exact"]).equals(althing.frame(study)))

    def test_gives_withheld_values_as_nan(self):
        fit = quietly(STUDIES["private"])[0]
        for values in (fit.params, fit.bse, fit.pvalues, fit.conf_int(), fit.conf_int(0.1), fit.cov_params()):
            self.assertTrue(values.loc[["age"]].isna().to_numpy().all())
            self.assertEqual(values.to_numpy().dtype, float)
        self.assertIn("differentially private, with epsilon 0.5", str(fit.summary()))


class TestSummaries(unittest.TestCase):
    def test_need_no_pandas(self):
        with mock.patch.dict(sys.modules, {"pandas": None}):
            fit = quietly(STUDIES["exact"])[1]
            self.assertRegex(str(fit.summary()), r"(?s)  yes +0.70 \(0.50 to 0.98\).*exact, without differential privacy")
            self.assertRaisesRegex(ModuleNotFoundError, "pip install pandas", fit.frame)

    def test_keep_names_as_text(self):
        study = quietly(json.loads(json.dumps(STUDIES["exact"]).replace("horTh", "<b>\\u001b")))
        self.assertIn("&lt;b&gt;", study._repr_html_())
        self.assertNotIn("<b>", study._repr_html_())
        self.assertNotIn("\x1b", repr(study))

    def test_writes_a_report_in_the_format_of_its_path(self):
        node = StoredNode({**STUDIES["exact"], "answer": {"analyses": []}}, report={"base64": "JVBERg=="})
        with tempfile.TemporaryDirectory() as folder:
            self.assertEqual(node.results("3f").report(Path(folder, "a.PDF")).read_bytes(), b"%PDF")
            self.assertEqual(node.calls["report"], {"job": "3f2a", "format": "pdf"})
            node.results("3f").report(Path(folder, "a.docx"))
            self.assertEqual(node.calls["report"], {"job": "3f2a", "format": "docx"})
            self.assertRaises(ValueError, node.results("3f").report, Path(folder, "a.doc"))


class TestCalls(unittest.TestCase):
    def test_protects_persons_if_the_schema_names_them(self):
        node = StoredNode(STUDIES["exact"], **{"data.show": {"records": {"person": {}}}})
        with self.assertWarns(althing.AnswerWarning) as caught:
            node.glm("cens ~ age", data="gbsg2", where="age > 17", ridge=0, epsilon=2)
        self.assertEqual(caught.filename, __file__)
        spec = node.calls["submit"]["spec"]
        self.assertEqual(spec["analyses"], [{"kind": "glm", "formula": "cens ~ age", "ridge": 0}])
        self.assertEqual(spec["data"], {"set": "gbsg2", "where": "age > 17"})
        self.assertEqual(spec["privacy"], {"mechanism": "distributed_gaussian", "epsilon": 2, "unit": "person"})

    def test_submits_nothing_after_a_mistake_a_problem_or_a_fatal_warning(self):
        for options, check, error in [
            ({"delta": 1e-6}, {}, ValueError),
            ({"epsilom": 2}, {}, TypeError),
            ({}, {"problems": [{"code": "policy.technique", "message": "No."}]}, althing.RefusedError),
            ({}, {"problems": [], "notices": ["Too few records."]}, althing.AnswerWarning),
        ]:
            node = StoredNode({}, check=check)
            with warnings.catch_warnings(), self.assertRaises(error):
                warnings.simplefilter("error")
                node.coxph("Surv(time, cens) ~ age", data="gbsg2", **options)
            self.assertNotIn("submit", node.calls)

    def test_spends_no_budget_after_a_warning_unless_forced(self):
        check = {"problems": [], "notices": ["Too few records."]}
        node = StoredNode(STUDIES["private"], check=check, **{"data.show": {"records": {}}})
        self.assertRaisesRegex(althing.AlthingError, "(?s)Too few records.*force=True", node.glm, "cens ~ age", "gbsg2", epsilon=1)
        self.assertNotIn("submit", node.calls)
        with self.assertWarnsRegex(althing.AnswerWarning, "Too few records"):
            node.glm("cens ~ age", "gbsg2", epsilon=1, force=True)
        self.assertIn("submit", node.calls)

    def test_keeps_warnings_and_refusals_as_text(self):
        job = json.loads(json.dumps(STUDIES["refused"]).replace("fewer than", "\\u001b[2J"))
        with self.assertWarnsRegex(althing.AnswerWarning, "\ufffd"):
            study = StoredNode(job).results("3f2a")
        self.assertRaisesRegex(althing.RefusedError, "\ufffd", study.__getitem__, 0)

    def test_raises_a_refusal(self):
        with self.assertRaisesRegex(althing.RefusedError, "fewer than 10") as refused:
            StoredNode(STUDIES["refused"]).glm("cens ~ I(pnodes > 40)", data="gbsg2")
        self.assertEqual((refused.exception.code, refused.exception.facts["job"]), ("study.disclosive", "3f2a"))
        self.assertEqual(quietly(STUDIES["refused"])[1].nobs, 686)
        rejected = {"id": "3f2a", "technique": "study", "state": "rejected", "reason": "Not this year"}
        self.assertRaisesRegex(althing.RefusedError, "Not this year", quietly, rejected)
        self.assertRaisesRegex(althing.AlthingError, "not a study", quietly, {**rejected, "technique": "query"})

    def test_names_the_key_of_a_problem_unless_it_names_its_analysis(self):
        analysis = {"index": 0, "message": "No such column."}
        problems = [
            {"code": "job.invalid", "key": "analyses.0", "message": "The first: No such column.", "analysis": analysis},
            {"code": "job.invalid", "key": "analyses.1.by", "message": "Expected text."},
        ]
        lines = str(calls._refusal(problems)).splitlines()
        self.assertEqual(lines[:2], ["The first: No such column.", "analyses.1.by: Expected text."])

    def test_says_whom_it_waits_for(self):
        node = StoredNode({"id": "3f2a", "technique": "study", "state": "proposed", "now": {"message": "Waiting for Cork."}})
        with contextlib.redirect_stderr(io.StringIO()) as printed, self.assertRaisesRegex(althing.AlthingError, "node.results"):
            node.study([{"kind": "table_one", "columns": ["age"]}], data="gbsg2", timeout=0)
        self.assertEqual(printed.getvalue(), "Job 3f2a: Waiting for Cork.\n")


def frame_of(answer):
    return althing.frame({"history": [{"round": 0}], "participants": [{"peer": "2", "organization": "Cork"}], "answer": answer})


@needs_pandas
class TestFrames(unittest.TestCase):
    def test_gives_every_result_as_plain_cells(self):
        for name, answer in STATISTICS.items():
            with self.subTest(name):
                cells = frame_of(answer)
                self.assertFalse(cells.empty or "round" in cells)
                self.assertFalse(any(isinstance(cell, (dict, list)) for cell in cells.to_numpy().flat))

    def test_puts_each_value_in_its_place(self):
        table = frame_of(STATISTICS["contingencyTable query"]).set_index(["ward", "ill"])
        self.assertEqual(table.loc[("b", "no"), "count"], 302.375)
        mean = STATISTICS["mean query"]
        self.assertEqual(frame_of(mean).loc[0, ["meanLow", "meanHigh"]].tolist(), mean["estimate"]["interval"])
        self.assertEqual(frame_of(STATISTICS["histogram"])["records"].isna().tolist(), [False, False, False, True])
        self.assertEqual(frame_of(STATISTICS["largest_site"])["largest"].tolist(), ["Cork"])
        fit = STATISTICS["linear_regression"]
        self.assertEqual((frame_of(fit)["coefficient"][0], frame_of(fit).attrs["rSquared"]), (fit["intercept"], fit["rSquared"]))
        self.assertEqual(frame_of({"matches": 7, "standardError": 2}).to_dict("records"), [{"matches": 7, "standardError": 2}])
        self.assertTrue(frame_of({"coefficients": None, "fewerRecordsThan": 10})["coefficients"].isna().all())

    def test_gives_an_evaluation_one_row_for_each_metric(self):
        measures = {"accuracy": {"value": 0.8, "interval": [0.7, 0.9]}}
        sites = {"each": [{"name": "2", "records": 40, "measures": measures}], "gaps": {}}
        rows = frame_of({"records": 90, "measures": measures, "sites": sites})
        self.assertEqual(rows.loc[1, ["name", "measure", "valueLow"]].tolist(), ["Cork", "accuracy", 0.7])

    def test_gives_a_comparison_one_row_for_each_measure(self):
        auc = {"model": 0.9, "other": 0.7, "gain": {"value": 0.2, "interval": [0.1, 0.3]}}
        comparison = {"measures": {"auc": auc, "logLoss": {"model": 0.2, "other": 0.3}}, "verdict": "better"}
        rows = althing.frame({"records": 90, "comparison": comparison})
        self.assertEqual(rows.loc[0].tolist(), ["auc", 0.9, 0.7, 0.2, 0.1, 0.3])
        self.assertEqual([rows["gain"].isna().tolist(), rows.attrs], [[False, True], {"verdict": "better"}])
        self.assertEqual(len(frame_of({"records": 90, "measures": {"auc": auc["gain"]}, "comparison": comparison})), 1)

    def test_keeps_the_rounds_of_training(self):
        self.assertEqual(list(frame_of({"classes": [], "intercept": [0], "parts": [], "absent": 0})), ["round"])
        self.assertEqual(list(althing.frame(STUDIES["exact"], "history")), ["round"])
        self.assertRaisesRegex(ValueError, "no list 'rounds'", althing.frame, STUDIES["exact"], "rounds")
