"""References for a study's GLMs, from statsmodels."""

from typing import Any

import numpy as np
import pandas as pd
import statsmodels.api as sm
from common import pooled, write_references

FAMILIES = sm.families
patients = pooled("patients")
columns = patients.assign(
    **{name: 1.0 * (patients[name] == "yes") for name in ["ill", "rare", "died"]},
    **{f"ward{ward}": 1.0 * (patients["ward"] == ward) for ward in "bc"},
)


def fit(response: str, terms: list[str], family: Any, offset: pd.Series | None = None) -> dict[str, Any]:
    data = columns.dropna(subset=terms)
    # Centred, because statsmodels' pseudo-inverse loses a column with a large offset.
    centres = data[terms].mean()
    design = np.c_[np.ones(len(data)), data[terms] - centres]
    result = sm.GLM(data[response].to_numpy(), design, family, offset=offset).fit(tol=1e-13)
    back = np.eye(len(terms) + 1)
    back[0, 1:] = -centres
    names = ["(Intercept)", *terms]
    return {
        "coefficients": dict(zip(names, back @ np.asarray(result.params))),
        "errors": dict(zip(names, np.sqrt(np.diag(back @ np.asarray(result.cov_params()) @ back.T)))),
    }


write_references(
    "glm",
    ["statsmodels"],
    {
        "gaussian": fit("pressure", ["age", "radius", "perimeter", "seen", "wardb", "wardc"], FAMILIES.Gaussian()),
        "rare": fit("rare", ["radius", "perimeter", "weight"], FAMILIES.Binomial()),
        "poisson": fit("died", ["age", "wardb", "wardc"], FAMILIES.Poisson(), np.log(columns["months"])),
        "gamma": fit("income", ["age", "seen"], FAMILIES.Gamma(FAMILIES.links.Log())),
        "logistic": fit("ill", ["age", "radius", "income"], FAMILIES.Binomial()),
    },
)
