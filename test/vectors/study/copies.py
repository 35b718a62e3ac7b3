"""Writes copies.json: fits of pooled.csv.gz in which each row stands for 100 million, so each site has 10 billion."""

import json
from pathlib import Path
from typing import Any

import mpmath as mp
import numpy as np
import pandas as pd
import statsmodels.api as sm

HERE = Path(__file__).parent
COPIES = 10**8
mp.mp.dps = 50


def glm(y: pd.Series, x: np.ndarray, family: Any, **keys: Any) -> Any:
    model = sm.GLM(y.to_numpy(), x, family=family, freq_weights=np.full(len(y), COPIES), **keys)
    return model.fit(tol=1e-14, tol_criterion="params")


def table_of(fit: Any) -> dict[str, list[float]]:
    return {"estimates": list(fit.params), "errors": list(fit.bse)}


def cox(rows: pd.DataFrame) -> dict[str, list[float]]:
    """Efron's likelihood of age and smoker. The product over a time's tied events is a ratio of gamma functions."""
    sites = [
        [tied[["age", "smoker", "died"]].to_numpy().tolist() for _, tied in site.groupby("days")]
        for _, site in rows.groupby("site")
    ]

    def likelihood(of_age: mp.mpf, of_smoker: mp.mpf) -> mp.mpf:
        total = mp.mpf(0)
        for times in sites:
            at_risk = mp.mpf(0)
            for tied in reversed(times):
                at_risk += COPIES * sum(mp.exp(of_age * age + of_smoker * smoker) for age, smoker, _ in tied)
                if dying := [of_age * age + of_smoker * smoker for age, smoker, died in tied if died]:
                    d, mean = COPIES * len(dying), sum(map(mp.exp, dying)) / len(dying)
                    total += COPIES * sum(dying) - d * mp.log(mean)
                    total -= mp.loggamma(at_risk / mean + 1) - mp.loggamma(at_risk / mean - d + 1)
        return total

    beta = mp.zeros(2, 1)
    for _ in range(6):
        a, b, aa, ab, bb = (mp.diff(likelihood, list(beta), n) for n in [(1, 0), (0, 1), (2, 0), (1, 1), (0, 2)])
        covariance = -(mp.matrix([[aa, ab], [ab, bb]]) ** -1)
        beta += covariance * mp.matrix([a, b])
    return {"estimates": [float(b) for b in beta], "errors": [float(mp.sqrt(covariance[j, j])) for j in range(2)]}


table = pd.read_csv(HERE / "pooled.csv.gz", parse_dates=["start", "stop"])
table = table.assign(
    site=table.index // 100,
    days=(table.stop - table.start).dt.days,
    died=(table.status == "dead").astype(int),
    smoker=table.smoker.map({"no": 0, "yes": 1}),
)
known = table.dropna(subset=["age", "smoker"])
rows = known[known.stage.isin(["I", "II", "III"])]
x = np.column_stack([np.ones(len(rows)), rows.age, rows.stage == "II", rows.stage == "III", rows.smoker])
propensity = glm(rows.smoker, x[:, :4], sm.families.Binomial())
weights = np.where(rows.smoker == 1, 1 / propensity.mu, 1 / (1 - propensity.mu))
weighted = sm.WLS(rows.visits.to_numpy(), x[:, [0, 4]], weights).fit(cov_type="HC0")
ages = sm.stats.DescrStatsW(table.age.dropna(), np.full(table.age.count(), COPIES), ddof=1)
references = {
    "binomial": table_of(glm(rows.died, x, sm.families.Binomial())),
    "poisson": table_of(glm(rows.visits, x, sm.families.Poisson(), exposure=rows.days, var_weights=rows.w)),
    "gaussian": table_of(glm(np.log(rows.days), x, sm.families.Gaussian(), var_weights=rows.w)),
    "propensity": table_of(propensity),
    "effectiveRecords": [COPIES * w.sum() ** 2 / (w**2).sum() for w in (weights[rows.smoker == g] for g in (0, 1))],
    "weighted": {"estimates": list(weighted.params), "errors": list(weighted.bse / COPIES**0.5)},
    "cox": cox(known),
    "commonCox": cox(known.assign(site=0, days=np.ceil(known.days / 100))),
    "age": {"count": ages.nobs, "mean": ages.mean, "standardDeviation": ages.std, "median": table.age.median()},
}
(HERE / "copies.json").write_text(json.dumps(references) + "\n")
