"""Writes pooled.csv.gz, a table as a user would register it, and pooled.json, its fits in statsmodels and lifelines."""

import json
from pathlib import Path
from typing import Any

import numpy as np
import pandas as pd
import statsmodels.api as sm
import statsmodels.formula.api as smf
from lifelines import CoxPHFitter, KaplanMeierFitter
from lifelines.statistics import logrank_test

HERE = Path(__file__).parent
ROWS = 400


def simulated() -> pd.DataFrame:
    random = np.random.default_rng(1)
    age = random.normal(60, 12, ROWS).round(1)
    start = pd.Timestamp("2020-01-01") + pd.to_timedelta(random.integers(0, 700, ROWS), "D")
    days = np.ceil(random.exponential(150 * np.exp((60 - age) / 40)))
    return pd.DataFrame(
        {
            "patient": np.arange(ROWS) // 2,
            "age": np.where(random.random(ROWS) < 0.05, np.nan, age),
            "stage": random.choice(["I", "II", "III", "unknown", ""], ROWS, p=[0.35, 0.3, 0.25, 0.05, 0.05]),
            "smoker": random.choice(["yes", "no", "NA"], ROWS, p=[0.35, 0.6, 0.05]),
            "start": start,
            "stop": start + pd.to_timedelta(days, "D"),
            "visits": random.poisson(days / 50),
            "w": random.uniform(0.5, 3, ROWS).round(2),
            "status": np.where(random.random(ROWS) < 0.7, "dead", "alive"),
        }
    )


def table_of(estimates: pd.Series, errors: pd.Series) -> dict[str, Any]:
    """Moves the intercept and age to the front, since patsy puts factors first."""
    order = sorted(estimates.index, key=lambda term: (term != "Intercept", term != "age"))
    return {"estimates": list(estimates[order]), "errors": list(errors[order])}


def glms(rows: pd.DataFrame) -> dict[str, Any]:
    terms = "~ age + stage + smoker"
    models = {
        "binomial": smf.glm(f"died {terms}", rows, family=sm.families.Binomial()),
        "poisson": smf.glm(
            f"visits {terms}", rows, family=sm.families.Poisson(), exposure=rows.days, var_weights=rows.w
        ),
        "gaussian": smf.wls(f"np.log(days) {terms}", rows, weights=rows.w),
    }
    errors = {
        "model": {},
        "robust": {"cov_type": "HC0"},
        "clustered": {"cov_type": "cluster", "cov_kwds": {"groups": rows.patient, "use_correction": False}},
    }
    fits = {
        f"{family} {kind}": model.fit(tol=1e-13, **keys)
        for family, model in models.items()
        for kind, keys in errors.items()
    }
    return {name: table_of(fit.params, fit.bse) for name, fit in fits.items()}


def cox(rows: pd.DataFrame) -> dict[str, Any]:
    exact = {"precision": 1e-12, "r_precision": 1e-16}
    fit = CoxPHFitter().fit(rows, "days", "died", strata="site", formula="age + stage + smoker", fit_options=exact)
    return {**table_of(fit.params_, fit.standard_errors_), "concordance": fit.concordance_index_}


def curves(rows: pd.DataFrame) -> dict[str, Any]:
    no, yes = (rows[rows.smoker == level] for level in (0, 1))
    fit = KaplanMeierFitter().fit(yes.days, yes.died)
    points = fit.survival_function_.join(fit.confidence_interval_).reset_index()
    return {
        "points": points.to_numpy()[1:-1:10].tolist(),
        "median": fit.median_survival_time_,
        "logRank": logrank_test(no.days, yes.days, no.died, yes.died).test_statistic,
    }


table = simulated()
table.to_csv(HERE / "pooled.csv.gz", index=False, compression={"method": "gzip", "mtime": 0})
table = table.assign(
    site=np.arange(ROWS) // 100,
    days=(table.stop - table.start).dt.days,
    died=(table.status == "dead").astype(int),
    smoker=table.smoker.map({"no": 0, "yes": 1}),
    stage=table.stage.where(table.stage.isin(["I", "II", "III"])),
)
complete = table.dropna()
references = {"records": len(complete), "glm": glms(complete), "cox": cox(complete), "curves": curves(table)}
(HERE / "pooled.json").write_text(json.dumps(references) + "\n")
