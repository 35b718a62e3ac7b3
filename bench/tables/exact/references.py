"""The models that `npm run bench -- accuracy` compares with. They train on pooled rows, without any privacy."""

import warnings
from collections.abc import Callable
from typing import Any

import numpy as np
import pandas as pd
import xgboost
from lifelines import CoxPHFitter
from lifelines.utils import concordance_index
from numpy.typing import NDArray
from scipy import sparse
from sklearn.compose import make_column_transformer
from sklearn.impute import MissingIndicator, SimpleImputer
from sklearn.linear_model import LogisticRegression, Ridge
from sklearn.metrics import log_loss
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import OneHotEncoder, SplineTransformer, StandardScaler

from bench.tables.exact.sources import Case
from bench.tables.references import numbers_and_texts, scores, texts_of

type Array = NDArray[Any]

VALIDATION_SHARE = 0.15
PENALTIES = (1, 30, 1000)
DEPTHS = (4, 6)
MAX_TREES = 1000
PATIENCE_TREES = 20
BOOSTING = {"eta": 0.1, "min_child_weight": 5, "nthread": 1}
# It only keeps a Cox model with collinear columns solvable.
COX_PENALTY = 1e-4


def encode_columns(features: pd.DataFrame, has_splines: bool) -> Any:
    """Returns a fitted encoder: standardized numbers or their linear splines, flags for gaps, and categories."""
    texts = texts_of(features)
    numbers = [name for name in features if name not in texts]
    splines = [SplineTransformer(n_knots=6, degree=1, knots="quantile", extrapolation="linear")] if has_splines else []
    return make_column_transformer(
        (make_pipeline(SimpleImputer(strategy="median"), StandardScaler()), numbers),
        *[(make_pipeline(SimpleImputer(strategy="median"), step, StandardScaler()), numbers) for step in splines],
        (MissingIndicator(), [name for name in numbers if features[name].isna().any()]),
        (OneHotEncoder(handle_unknown="infrequent_if_exist", min_frequency=5), texts),
    ).fit(features)


def predict_by_regression(features: pd.DataFrame, labels: Array, unseen: pd.DataFrame, classes: int) -> Array:
    """Chooses a linear or spline model and its penalty on validation rows, and refits it on all rows.

    `classes` is 0 for a numeric label. Returns [rows, classes] probabilities, or [rows, 1] values.
    """
    cut = int(len(labels) * (1 - VALIDATION_SHARE))

    def predict(inputs: Any, known: Array, new: Any, penalty: float) -> Array:
        if classes == 0:
            return np.asarray(Ridge(penalty).fit(inputs, known).predict(new))[:, None]
        model = LogisticRegression(C=1 / penalty, max_iter=200).fit(inputs, known)
        outputs = np.zeros((new.shape[0], classes))
        outputs[:, model.classes_] = model.predict_proba(new)
        return outputs

    def measure_loss(outputs: Array) -> float:
        if classes == 0:
            return float(np.mean((labels[cut:] - outputs[:, 0]) ** 2))
        return float(log_loss(labels[cut:], outputs, labels=range(classes)))

    encoders = [encode_columns(features, has_splines) for has_splines in (False, True)]
    tried = [
        (measure_loss(predict(inputs[:cut], labels[:cut], inputs[cut:], penalty)), index, penalty)
        for index, inputs in enumerate(encoder.transform(features) for encoder in encoders)
        for penalty in PENALTIES
    ]
    _, index, penalty = min(tried)
    return predict(encoders[index].transform(features), labels, encoders[index].transform(unseen), penalty)


def predict_by_boosting(features: pd.DataFrame, labels: Array, unseen: pd.DataFrame, classes: int) -> Array:
    """Chooses XGBoost's depth and number of trees on validation rows, and refits it on all rows."""
    table = pd.concat([features, unseen]).astype(dict.fromkeys(texts_of(features), "category"))
    table.columns = [f"x{index}" for index in range(table.shape[1])]
    cut, rows = int(len(labels) * (1 - VALIDATION_SHARE)), len(labels)
    objectives: dict[int, dict[str, Any]] = {0: {"objective": "reg:squarederror"}, 2: {"objective": "binary:logistic"}}
    settings = BOOSTING | objectives.get(classes, {"objective": "multi:softprob", "num_class": classes})

    def select(part: slice) -> xgboost.DMatrix:
        return xgboost.DMatrix(table.iloc[part], labels[part], enable_categorical=True)

    def stop_early(depth: int) -> tuple[float, int, int]:
        booster = xgboost.train(
            settings | {"max_depth": depth},
            select(slice(cut)),
            MAX_TREES,
            evals=[(select(slice(cut, rows)), "validation")],
            early_stopping_rounds=PATIENCE_TREES,
            verbose_eval=False,
        )
        return booster.best_score, depth, booster.best_iteration + 1

    _, depth, trees = min(map(stop_early, DEPTHS))
    booster = xgboost.train(settings | {"max_depth": depth}, select(slice(rows)), trees)
    outputs = booster.predict(xgboost.DMatrix(table.iloc[rows:], enable_categorical=True)).reshape(len(unseen), -1)
    return np.hstack([1 - outputs, outputs]) if classes == 2 else outputs


def predict_by_cox(features: pd.DataFrame, times: Array, events: Array, unseen: pd.DataFrame) -> Array:
    """Returns the log hazard ratios of a Cox model that is linear in each number."""
    encoder = encode_columns(features, has_splines=False)

    def encode(table: pd.DataFrame) -> pd.DataFrame:
        inputs = encoder.transform(table)
        return pd.DataFrame(inputs.toarray() if sparse.issparse(inputs) else inputs).add_prefix("x")

    inputs = encode(features)
    inputs = inputs.loc[:, inputs.std() > 0]
    model = CoxPHFitter(penalizer=COX_PENALTY).fit(inputs.assign(time=times, event=events), "time", "event")
    return np.asarray(model.predict_log_partial_hazard(encode(unseen)[inputs.columns]))


def measure_concordance(case: Case, test: pd.DataFrame, risks: Array) -> float:
    """Returns Harrell's concordance of one risk score for each row."""
    return float(concordance_index(test[case.time], -risks, test[case.source.label]))


def score_references(case: Case, train: pd.DataFrame, test: pd.DataFrame) -> dict[str, float]:
    """Returns each reference's AUC, R² or concordance on `test`."""
    label = case.source.label
    outcomes = [label] if case.time is None else [label, case.time]
    table = numbers_and_texts(pd.concat([train, test], ignore_index=True).drop(columns=outcomes))
    features, unseen = table.iloc[: len(train)], table.iloc[len(train) :]
    warnings.simplefilter("ignore")
    if case.time is not None:
        risks = predict_by_cox(features, train[case.time].to_numpy(), train[label].to_numpy(), unseen)
        return {"cox": measure_concordance(case, test, risks)}

    labels, names = train[label].to_numpy(), None
    if not case.source.is_regression:
        values, labels = np.unique(labels, return_inverse=True)
        names = [str(value) for value in values]
    models: dict[str, Callable[..., Array]] = {"regression": predict_by_regression, "xgboost": predict_by_boosting}
    return {
        name: scores(test[label], names, predict(features, labels, unseen, len(names or [])))["score"]
        for name, predict in models.items()
    }
