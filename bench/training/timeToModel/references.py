"""Fits a peer's model to the table of crashed cars, as a user would, and prints its test AUC and its cost as JSON.

    python references.py dp-ebm|xgboost FILE

It needs pandas, scikit-learn, interpret-core and xgboost.
"""

import json
import resource
import sys
from typing import Any

import pandas as pd
from sklearn.metrics import roc_auc_score
from sklearn.model_selection import train_test_split

# Althing leaves out the row number and the case id by itself.
IGNORED = ["rownames", "caseid", "injSeverity"]
TEST_SHARE = 0.2


def fit_dp_ebm(features: pd.DataFrame, labels: pd.Series) -> Any:
    """Returns DP-EBM at its defaults. It takes kinds, bounds and categories from the records, at no cost in epsilon."""
    from interpret.privacy import DPExplainableBoostingClassifier

    return DPExplainableBoostingClassifier(epsilon=2, delta=1e-6).fit(features, labels)


def fit_xgboost(features: pd.DataFrame, labels: pd.Series) -> Any:
    """Returns XGBoost at its defaults, stopped early on a fifth of the training rows."""
    from xgboost import XGBClassifier

    fitted, watched, fitted_labels, watched_labels = train_test_split(features, labels, test_size=0.2, random_state=1)
    model = XGBClassifier(n_estimators=1000, early_stopping_rounds=20, enable_categorical=True)
    return model.fit(fitted, fitted_labels, eval_set=[(watched, watched_labels)], verbose=False)


def measure_cpu_seconds() -> float:
    """Returns the CPU time of this process and of its children that have ended."""
    usages = [resource.getrusage(who) for who in (resource.RUSAGE_SELF, resource.RUSAGE_CHILDREN)]
    return sum(usage.ru_utime + usage.ru_stime for usage in usages)


def main(peer: str, path: str) -> None:
    table = pd.read_csv(path).drop(columns=IGNORED)
    labels = table.pop("dead") == "dead"
    # DP-EBM takes no missing number.
    table = table.fillna(table.median(numeric_only=True))
    table = table.astype(dict.fromkeys(table.select_dtypes(exclude="number"), "category"))
    train, test, train_labels, test_labels = train_test_split(table, labels, test_size=TEST_SHARE, random_state=0)

    model = {"dp-ebm": fit_dp_ebm, "xgboost": fit_xgboost}[peer](train, train_labels)
    auc = roc_auc_score(test_labels, model.predict_proba(test)[:, 1])
    peak_mib = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / 1024
    print(json.dumps({"auc": auc, "cpuSeconds": measure_cpu_seconds(), "peakMiB": peak_mib}))


if __name__ == "__main__":
    main(*sys.argv[1:])
