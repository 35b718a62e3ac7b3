"""Writes reference.json: small simulated validations, measured by other libraries."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import numpy as np
import pandas as pd
import statsmodels.api as sm
from dcurves import dca
from lifelines import KaplanMeierFitter
from lifelines.utils import concordance_index
from scipy.special import expit, logit, softmax
from sklearn import metrics
from sksurv.metrics import brier_score, cumulative_dynamic_auc
from sksurv.util import Surv
from statsmodels.stats.proportion import proportion_confint

ROWS = 240
THRESHOLDS = [0.1, 0.25, 0.5]
HORIZONS = [0.5, 1.5]
random = np.random.default_rng(1)


def find_delong_error(y: Any, p: Any) -> float:
    """Compares all pairs, as DeLong, DeLong and Clarke-Pearson (1988) define the variance."""
    wins = (np.sign(p[y == 1, None] - p[None, y == 0]) + 1) / 2
    return float(np.sqrt(wins.mean(1).var(ddof=1) / wins.shape[0] + wins.mean(0).var(ddof=1) / wins.shape[1]))


def fit_calibration(y: Any, p: Any, **covariance: Any) -> dict[str, Any]:
    family = sm.families.Binomial()
    intercept = sm.GLM(y, np.ones(len(y)), family=family, offset=logit(p)).fit(tol=1e-13, **covariance)
    slope = sm.GLM(y, sm.add_constant(logit(p)), family=family).fit(tol=1e-13, **covariance)
    return {
        "calibrationIntercept": {"value": intercept.params[0], "standardError": intercept.bse[0]},
        "calibrationSlope": {"value": slope.params[1], "standardError": slope.bse[1]},
    }


def estimate_share(hits: Any) -> dict[str, Any]:
    return {"value": hits.mean(), "interval": proportion_confint(hits.sum(), len(hits), method="wilson")}


def measure_binary() -> dict[str, Any]:
    x = random.normal(-1, 1.3, ROWS)
    y = (random.random(ROWS) < expit(0.3 + 0.8 * x)).astype(int)
    # Two decimals give ties, and predictions that equal a threshold.
    p = np.clip(expit(x).round(2), 0.01, 0.99)
    curve = dca(data=pd.DataFrame({"y": y, "p": p}), outcome="y", modelnames=["p"], thresholds=THRESHOLDS)
    benefit = curve.pivot(index="threshold", columns="model", values="net_benefit")
    clusters = {"groups": np.arange(ROWS) // 3, "use_correction": False}
    return {
        "predictions": [p],
        "outcomes": y,
        "expected": {
            "events": int(y.sum()),
            "measures": {
                "auc": {"value": metrics.roc_auc_score(y, p), "standardError": find_delong_error(y, p)},
                "brier": {"value": metrics.brier_score_loss(y, p)},
                "logLoss": {"value": metrics.log_loss(y, p)},
                "accuracy": estimate_share((p > 0.5) == y),
                "meanObserved": estimate_share(y),
                **fit_calibration(y, p, cov_type="HC0"),
            },
            "thresholds": [
                {
                    "sensitivity": estimate_share(p[y == 1] >= t),
                    "specificity": estimate_share(p[y == 0] < t),
                    "positivePredictiveValue": estimate_share(y[p >= t]),
                    "negativePredictiveValue": estimate_share(1 - y[p < t]),
                }
                for t in THRESHOLDS
            ],
        },
        "decisions": [
            {"netBenefit": {"value": benefit["p"][t]}, "treatAll": benefit["all"][t]} for t in THRESHOLDS
        ],
        "inClustersOfThree": fit_calibration(y, p, cov_type="cluster", cov_kwds=clusters),
    }


def measure_classes() -> dict[str, Any]:
    scores = random.normal(0, 1, (ROWS, 3))
    y = (scores + random.gumbel(size=scores.shape)).argmax(1)
    p = softmax(scores, axis=1).round(4)
    p[:, 2] = (1 - p[:, 0] - p[:, 1]).round(4)
    return {
        "predictions": p.T,
        "outcomes": y,
        "expected": {
            "measures": {
                "auc": {"value": metrics.roc_auc_score(y, p, multi_class="ovr")},
                "brier": {"value": metrics.brier_score_loss(y, p)},
                "logLoss": {"value": metrics.log_loss(y, p)},
                "accuracy": estimate_share(p.argmax(1) == y),
            },
            "classes": [{"measures": fit_calibration((y == i) * 1, p[:, i], cov_type="HC0")} for i in range(3)],
        },
    }


def measure_regression() -> dict[str, Any]:
    p = random.normal(100, 10, ROWS).round(1)
    y = (25 + 0.8 * p + random.normal(0, 6, ROWS)).round(1)
    line = sm.OLS(y, sm.add_constant(p)).fit(cov_type="HC0")
    return {
        "predictions": [p],
        "outcomes": y,
        "expected": {
            "measures": {
                "r2": {"value": metrics.r2_score(y, p)},
                "meanAbsoluteError": {"value": metrics.mean_absolute_error(y, p)},
                "rootMeanSquaredError": {"value": metrics.root_mean_squared_error(y, p)},
                "calibrationIntercept": {"value": (y - p).mean()},
                "calibrationSlope": {"value": line.params[1], "standardError": line.bse[1]},
            }
        },
    }


def estimate_risk(times: Any, events: Any, horizon: float) -> dict[str, Any]:
    fit = KaplanMeierFitter().fit(times, events)
    low, high = fit.confidence_interval_.loc[:horizon].iloc[-1]
    return {"value": 1 - fit.predict(horizon), "interval": [1 - high, 1 - low]}


def measure_survival() -> dict[str, Any]:
    scores = random.normal(0, 1, ROWS).round(2)
    failures, censorings = random.exponential(2 * np.exp(-scores)), random.uniform(0, 4, ROWS)
    # scikit-survival has its own rule for an event that ties with a censored row, so no times are tied.
    times, events = np.minimum(failures, censorings).round(6), failures < censorings
    risks = np.array([-np.expm1(-horizon / 2 * np.exp(scores)) for horizon in HORIZONS]).round(6)
    y = Surv.from_arrays(events, times)
    aucs, _ = cumulative_dynamic_auc(y, y, risks.T, HORIZONS)
    _, briers = brier_score(y, y, 1 - risks.T, HORIZONS)
    horizons = []
    for horizon, risk, auc, brier in zip(HORIZONS, risks, aucs, briers, strict=True):
        top = risk >= np.sort(risk)[ROWS * 9 // 10]
        measures = {
            "auc": {"value": auc},
            "brier": {"value": brier},
            "meanObserved": estimate_risk(times, events, horizon),
        }
        horizons.append({"measures": measures, "topGroup": estimate_risk(times[top], events[top], horizon)})
    return {
        "predictions": risks,
        "outcomes": events.astype(int),
        "times": times,
        "scores": scores,
        "concordance": concordance_index(times, -scores, events),
        "horizons": horizons,
    }


reference = {
    "thresholds": THRESHOLDS,
    "horizons": HORIZONS,
    "binary": measure_binary(),
    "classes": measure_classes(),
    "regression": measure_regression(),
    "survival": measure_survival(),
}
text = json.dumps(reference, default=lambda values: values.tolist(), separators=(",", ":"))
Path(__file__).with_name("reference.json").write_text(text + "\n")
