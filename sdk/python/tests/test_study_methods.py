"""Predictions, tests and plots of a study, against R's. scripts/sdkStudyAnswers.ts writes methods.json.gz."""

import copy
import datetime
import gzip
import json
import pickle
import unittest
from importlib.util import find_spec
from pathlib import Path

import althing_node as althing
from numpy.testing import assert_allclose
from test_studies import STUDIES, StoredNode, needs_pandas, quietly

JOB = json.loads(gzip.decompress(Path(__file__).with_name("methods.json.gz").read_bytes()))
IN_R = JOB["inR"]
NEW = IN_R["newdata"]
STUDY = quietly(JOB)


@needs_pandas
class TestFits(unittest.TestCase):
    def test_reads_the_dispersion_of_counts(self) -> None:
        job = copy.deepcopy(JOB)
        pearson = {"statistic": 2680, "degreesOfFreedom": 670, "dispersion": 4, "standardError": 0.06}
        job["answer"]["analyses"][0]["pearson"] = pearson
        fit = quietly(job)["odds"]
        self.assertEqual((fit.pearson_chi2, fit.df_resid, fit.pearson_dispersion), (2680, 670, 4))
        assert_allclose(STUDY["odds"].pearson_dispersion, float("nan"))

    def test_reads_variance_components_and_random_effects(self) -> None:
        job = copy.deepcopy(JOB)
        terms = ["(Intercept)", "age"]
        component = {
            "group": "site",
            "cluster": "site",
            "terms": terms,
            "standardDeviations": [3, 2],
            "correlations": [[1, -0.5], [-0.5, 1]],
        }
        clusters = [{"site": job["participants"][0]["peer"], "labels": [], "estimates": [1, 2]}]
        job["answer"]["analyses"][3] |= {
            "dispersion": 4,
            "varianceComponents": {"components": [component]},
            "clusterEffects": [
                {"group": "site", "terms": terms, "clusters": clusters},
                {"group": "ward", "withheld": "Small."},
            ],
        }
        fit = quietly(job)["size"]
        assert_allclose(fit.variance_components[["vcov", "sdcor"]], [[9, 3], [4, 2], [-3, -0.5], [4, 2]])
        self.assertEqual(list(fit.random_effects), ["site"])
        self.assertEqual(fit.random_effects["site"].loc[job["participants"][0]["organization"], "age"], 2)
        self.assertEqual(list(STUDY["mixed"].variance_components["var1"]), ["(Intercept)"])
        self.assertTrue(STUDY["size"].variance_components.empty)

        answer = job["answer"]["analyses"][3]
        answer["varianceComponents"]["components"].append(component | {"group": "ward", "cluster": "column"})
        with self.assertWarnsRegex(Warning, "effects of ward. Small."):
            self.assertEqual(list(quietly(job)["size"].random_effects), ["site"])
        del answer["clusterEffects"]
        unasked = quietly(job)["size"]
        for lacking, reason in [(unasked, "of site.*cluster_effects=True"), (STUDY["size"], "no random term")]:
            with self.assertRaisesRegex(althing.AlthingError, reason):
                _ = lacking.random_effects

    def test_reads_theta(self) -> None:
        job = copy.deepcopy(JOB)
        for theta, expected in [((2.5, 0.25), (2.5, 0.25)), ((None, None), (float("inf"), float("nan")))]:
            job["answer"]["analyses"][0]["theta"] = dict(zip(("estimate", "standardError"), theta, strict=True))
            fit = quietly(job)["odds"]
            assert_allclose((fit.theta, fit.theta_se), expected)
        assert_allclose(STUDY["odds"].theta, float("nan"))

    def test_predicts_with_the_inverse_link(self) -> None:
        job = copy.deepcopy(JOB)
        answer = job["answer"]["analyses"][0]
        del answer["ratio"]
        answer.update(family="gamma", link="inverse")
        fit = quietly(job)["odds"]
        linear = fit.predict(NEW, "link", se_fit=True)
        means = 1 / linear["fit"].where(linear["fit"] > 0)
        found = fit.predict(NEW, "response", se_fit=True)
        self.assertTrue(means.notna().any())
        assert_allclose(found["fit"], means)
        assert_allclose(found["se_fit"], linear["se_fit"] * means**2)

    def test_predicts_as_r_does(self) -> None:
        for name, scale in [("odds", "response"), ("size", "response"), ("hazards", "link")]:
            found = STUDY[name].predict(NEW, scale, se_fit=True)
            for column, key in [("fit", "fit"), ("se_fit", "se.fit")]:
                known = [float("nan") if value is None else value for value in IN_R[name][key]]
                assert_allclose(found[column][: len(known)], known, rtol=1e-5)

    def test_predicts_a_splines_curve_against_a_reference(self) -> None:
        fit = STUDY["hazards"]
        found = fit.predict({"age": [48, 68], "tgrade": "I"}, "link", reference={"age": 48, "tgrade": "I"})
        assert_allclose(found, [0, fit.answer["splines"][0]["curve"]["points"][-1]["estimate"]], atol=1e-12)

    def test_reads_yes_and_no_as_the_node_does(self) -> None:
        def predict(values: list[object], **words: list[str]) -> list[float]:
            job = copy.deepcopy(JOB)
            columns = [{"name": "ill", "kind": "yes-no", **words}]
            job["spec"]["data"] = {"description": {"features": {"columns": columns}}}
            fit = quietly(job)["size"]
            zeros = [0] * len(fit.answer["coefficients"])
            fit.answer["predictor"] = {"offset": {"column": "ill", "levels": ["no", "yes"]}, "columns": zeros}
            return list(fit.predict({"ill": values}))

        assert_allclose(predict(["Y", "N", " True", "1", None]), [1, 0, 1, 1, float("nan")])
        self.assertEqual(predict([True, False]), [1, 0])
        self.assertEqual(predict(["Ja", "T", "yes"], yes=["ja"], no=["t"]), [1, 0, 1])
        self.assertRaisesRegex(ValueError, "level that is not in the fit", predict, ["ja"])
        self.assertRaisesRegex(ValueError, "codes no as 1", predict, ["1", "2"], yes=["2"], no=["1"])
        self.assertRaisesRegex(ValueError, "codes no as 1", predict, [1, 1], yes=["2"], no=["1"])
        self.assertEqual(predict([True, False], yes=["2"], no=["1"]), [1, 0])

    def test_refuses_what_it_cannot_predict(self) -> None:
        predict = STUDY["size"].predict
        self.assertRaisesRegex(ValueError, "no column 'tgrade'", predict, {"age": [50]})
        self.assertRaisesRegex(ValueError, "level that is not in the fit", predict, {"age": [50], "tgrade": ["IV"]})
        self.assertRaisesRegex(ValueError, "type must be", predict, NEW, "terms")
        self.assertRaisesRegex(althing.AlthingError, "earlier version", quietly(STUDIES["exact"])[1].predict, NEW)

    def test_says_why_a_term_has_no_test(self) -> None:
        fit = quietly(copy.deepcopy(JOB))["size"]
        for term in fit.answer["terms"]:
            del term["test"]
        self.assertWarnsRegex(althing.AnswerWarning, "standard errors are withheld", fit.anova)
        fit.answer["warnings"].append({"code": "study.ridge", "message": ""})
        self.assertWarnsRegex(althing.AnswerWarning, "fit without `ridge`", fit.anova)

    def test_tests_terms_as_r_does(self) -> None:
        assert_allclose(STUDY["size"].anova().loc[["tgrade", "age"], "statistic"], IN_R["f"], rtol=1e-5)
        assert_allclose(STUDY["hazards"].proportional_hazards["statistic"], IN_R["zph"], rtol=1e-4)
        self.assertIsNone(STUDY["smaller"].proportional_hazards)


@needs_pandas
class TestKinds(unittest.TestCase):
    def test_selects_a_sites_coefficient_by_either_name(self) -> None:
        fit, name = STUDY["odds"], "site()Bergen"
        peer = next(one["peer"] for one in JOB["participants"] if one["organization"] == "Bergen")
        term = f"site(){peer}"
        answer = next(one for one in JOB["answer"]["analyses"] if one.get("name") == "odds")
        known = next(one for one in answer["coefficients"] if one["term"] == term)

        series = {"estimate": fit.params, "standardError": fit.bse, "statistic": fit.tvalues, "pValue": fit.pvalues}
        series |= {"lower": fit.conf_int()[0], "upper": pickle.loads(pickle.dumps(fit.conf_int()))[1]}
        for key, values in series.items():
            for one in (term, name):
                self.assertIn(one, values)
                found = [values[one], values.get(one), values.loc[one], values.at[one], values[[one]].iloc[0]]
                found += [values.reindex([one])[one], values.iloc[1:][one], (values * 1)[one]]
                found += [fit.frame().loc[one, key]]
                self.assertEqual(found, [known[key]] * len(found))
            self.assertEqual(len(values), len(answer["coefficients"]))
            self.assertNotIn(name, values.drop(term))
            self.assertRaises(KeyError, values.__getitem__, f"site(){peer[:-1]}")

        self.assertEqual(fit.conf_int(0.1).loc[term, 0], fit.conf_int(0.1).loc[name, 0])
        covariance = fit.cov_params()
        found = [covariance.loc[term, term], covariance[term][name], covariance.loc[[term], [term]].iloc[0, 0]]
        assert_allclose(found, known["standardError"] ** 2)
        by_name, by_peer = (fit.predict({**NEW, "site": site}) for site in ("Bergen", peer))
        assert_allclose(by_peer, by_name)

    def test_marks_a_site_that_omits_terms(self) -> None:
        job = copy.deepcopy(JOB)
        analyses = job["answer"]["analyses"]
        at, answer = next((at, one) for at, one in enumerate(analyses) if one["kind"] == "meta_analysis")
        term = answer["pooled"][0]
        term["sites"][0]["notAdjustedFor"] = ["sex", "stage"]
        term["fullyAdjusted"] = {model: term[model] for model in ("fixed", "random")}

        frame = quietly(job)[at].frame()
        self.assertEqual(list(frame["notAdjustedFor"].dropna()), ["sex, stage"] * 3)
        self.assertEqual(sum(frame["model"].str.endswith("FullyAdjusted")), 2)

    def test_marks_summaries_with_few_missing_values(self) -> None:
        job = copy.deepcopy(STUDIES["exact"])
        analyses = job["answer"]["analyses"]
        at, answer = next((at, one) for at, one in enumerate(analyses) if one["kind"] == "table_one")
        answer["rows"][0]["overall"]["hasFewMissing"] = True
        self.assertEqual(list(quietly(job)[at].frame()["hasFewMissing"].notna().iloc[[0, -1]]), [True, False])

    def test_hides_what_the_tables_hide(self) -> None:
        study = quietly(JOB["withSmallCells"])
        whole, fit, _, curves, table, _ = study
        self.assertTrue(curves.medians[["records", "events"]].isna().all(axis=None))
        self.assertTrue(table.frame()["count"].isna().all())
        self.assertEqual(study.frame()["count"].sum(), whole.frame()["count"].sum())
        self.assertEqual((whole.frame()["count"][0], fit.nobs), (686, 681))
        self.assertIn("677\N{EN DASH}685 records", fit.summary().as_text())
        self.assertEqual(len(fit.predict({"age": [50]})), 1)

    def test_refuses_durations_by_name(self) -> None:
        rows = {"age": [datetime.timedelta(days=18_000)], "tgrade": ["I"]}
        self.assertRaisesRegex(ValueError, "'age' holds durations", STUDY["size"].predict, rows)

    def test_names_sites(self) -> None:
        self.assertIn("site()Bergen", STUDY["odds"].params)
        self.assertEqual(STUDY["pooled"].frame()["site"][:3].tolist(), ["Aarhus", "Bergen", "Cork"])
        self.assertEqual(STUDY["validated"].frame().query("measure == 'auc'")["site"].tolist()[-1], "Cork")
        self.assertTrue(althing.frame(JOB).equals(STUDY.frame()))

    def test_gives_curves_at_chosen_times(self) -> None:
        assert_allclose(STUDY["incidence"].at_times["estimate"], 1 - STUDY["survival"].at_times["estimate"])

    def test_shows_the_tables_of_an_unknown_kind(self) -> None:
        job = copy.deepcopy(JOB)
        job["answer"]["analyses"][3] = {"kind": "future"}
        study = quietly(job)
        self.assertIn("tgradeIII", study[3].tables["Coefficients"]["Term"].tolist())
        self.assertNotIn("future", study.frame()["kind"].tolist())

    @unittest.skipIf(find_spec("matplotlib") is None, "matplotlib is not installed")
    def test_plots_every_kind(self) -> None:
        from matplotlib.figure import Figure

        for result in STUDY:
            self.assertTrue(result.plot(ax=Figure().subplots()).has_data())
        labels = STUDY["hazards"].plot(ax=Figure().subplots()).get_yticklabels()
        self.assertEqual([label.get_text() for label in labels], ["tgrade: II", "tgrade: III"])
        self.assertEqual(STUDY["hazards"].plot("age", Figure().subplots()).get_ylabel(), "Hazard ratio, against 48")
        self.assertRaises(ValueError, STUDY["hazards"].plot, "tsize")

        term = STUDY["pooled"].answer["pooled"][-1]["term"]
        self.assertEqual(STUDY["pooled"].plot(term, Figure().subplots()).get_title(), term)
        curves = STUDY["survival"].answer
        named = {curves["time"]: "Days", curves["by"]: {"levels": {curves["curves"][0]["group"]: "Treated"}}}
        axes = quietly({**JOB, "spec": {**JOB["spec"], "labels": named}})["survival"].plot(Figure().subplots())
        self.assertEqual((axes.get_xlabel(), axes.get_legend().get_texts()[0].get_text()), ("Days", "Treated"))


class TestKeys(unittest.TestCase):
    def test_reach_the_job(self) -> None:
        node = StoredNode({**JOB, "answer": {"analyses": JOB["answer"]["analyses"][1:2]}})
        node.coxph("Surv(a, b) ~ age", "gbsg2", proportional_hazards_test="log", impute=True, labels={"age": "Age"})
        spec = node.calls["submit"]["spec"]
        keys = {"kind": "cox", "formula": "Surv(a, b) ~ age", "proportionalHazardsTest": "log", "impute": True}
        self.assertEqual((spec["analyses"], spec["labels"]), ([keys], {"age": "Age"}))
