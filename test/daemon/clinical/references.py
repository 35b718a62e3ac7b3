"""Writes references.json: what statsmodels computes from the pooled table, before sites.py deals it."""

import json
from importlib.metadata import version
from pathlib import Path
from typing import Any

import pandas
from statsmodels.formula import api

FOLDER = Path(__file__).parent
TERMS = ["age", "male", "bmi"]


def summary(estimates: Any, errors: Any) -> list[dict[str, float]]:
    return [{"estimate": one, "standardError": error} for one, error in zip(estimates, errors, strict=True)]


table = pandas.read_csv(FOLDER.parents[1] / "journeys/tables/nafld1.csv.gz")
table = table.assign(site=table.index % 3).dropna(subset=TERMS)
terms = " + ".join(TERMS)
logistic = api.logit(f"status ~ {terms}", table).fit(disp=False, tol=1e-12)
cox = api.phreg(f"futime ~ {terms}", table, status="status", strata="site", ties="efron").fit()

references = {
    "statsmodels": version("statsmodels"),
    "records": len(table),
    "logistic": summary(logistic.params, logistic.bse),
    "cox": summary(cox.params, cox.bse),
}
(FOLDER / "references.json").write_text(json.dumps(references, indent="\t") + "\n")
