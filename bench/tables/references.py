"""The models that `npm run bench -- tables` compares with, and the scores of all models."""

import warnings
from typing import Any

import numpy as np
import pandas as pd
from numpy.typing import NDArray
from sklearn.compose import make_column_transformer
from sklearn.ensemble import HistGradientBoostingClassifier, HistGradientBoostingRegressor
from sklearn.impute import SimpleImputer
from sklearn.linear_model import LogisticRegression, Ridge
from sklearn.metrics import r2_score, roc_auc_score
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import OneHotEncoder, OrdinalEncoder, StandardScaler

from bench.tables.sources import Source

# HistGradientBoosting accepts no more categories in a column.
MAX_CATEGORIES = 255
ISO_DATE = r"\d{4}-\d\d-\d\d"
UNNAMED_CLASS = "(other)"
PRIVACY = {"epsilon": 2, "delta": 1e-6}
DP_EBM_RUNS = 3


def class_name(label: object) -> str:
    """Returns a class's name as a model writes it. Pandas writes the whole numbers of a column with gaps as 1.0."""
    return str(label).removesuffix(".0")


def scores(labels: pd.Series, names: list[str] | None, outputs: NDArray[np.float64]) -> dict[str, float]:
    """Returns R², or the mean one-vs-rest AUC and the rarest class's mean predicted risk over its true rate.

    A class that the model does not name gets its output for unnamed classes, or a risk of zero.
    """
    if names is None:
        return {"score": float(r2_score(labels, outputs[:, 0]))}

    risks = dict(zip(map(class_name, names), outputs.T, strict=True))
    labels = labels.map(class_name)
    unnamed = risks.get(UNNAMED_CLASS, np.zeros(len(labels)))
    rates = labels.value_counts(normalize=True)
    areas = [roc_auc_score(labels == name, risks.get(name, unnamed)) for name in rates.index]
    risk = risks.get(rates.index[-1], unnamed).mean() / rates.iloc[-1]
    return {"score": float(np.mean(areas)), "risk": float(risk)}


def numbers_and_texts(table: pd.DataFrame) -> pd.DataFrame:
    """Returns floats and strings. A timestamp becomes its seconds, hour, weekday and month."""
    columns = {}
    for name, values in table.items():
        if pd.api.types.is_numeric_dtype(values):
            columns[name] = values.astype(float)
        elif values.dropna().astype(str).str.match(ISO_DATE).all():
            times = pd.to_datetime(values, utc=True, format="ISO8601")
            columns[name] = (times - pd.Timestamp(0, tz="UTC")).dt.total_seconds()
            for part in ("hour", "weekday", "month"):
                columns[f"{name} {part}"] = getattr(times.dt, part).astype(float)
        else:
            columns[name] = values.astype(object).fillna("").astype(str)
    return pd.DataFrame(columns)


def texts_of(features: pd.DataFrame) -> list[str]:
    return [name for name in features if not pd.api.types.is_numeric_dtype(features[name])]


def linear(source: Source, features: pd.DataFrame) -> Any:
    texts = texts_of(features)
    one_hot = OneHotEncoder(handle_unknown="infrequent_if_exist", sparse_output=False, max_categories=MAX_CATEGORIES)
    standardized = make_column_transformer(
        (one_hot, texts), remainder=make_pipeline(SimpleImputer(add_indicator=True), StandardScaler())
    )
    return make_pipeline(standardized, Ridge() if source.is_regression else LogisticRegression(max_iter=1000))


def boosting(source: Source, features: pd.DataFrame) -> Any:
    texts = texts_of(features)
    ordinal = OrdinalEncoder(handle_unknown="use_encoded_value", unknown_value=np.nan, max_categories=MAX_CATEGORIES)
    kind = HistGradientBoostingRegressor if source.is_regression else HistGradientBoostingClassifier
    coded = make_column_transformer((ordinal, texts), remainder="passthrough")
    return make_pipeline(coded, kind(categorical_features=list(range(len(texts))) or None, random_state=0))


def dp_ebm(source: Source) -> Any:
    """Returns DP-EBM at its defaults. It takes kinds, bounds and categories from the records, at no cost in epsilon."""
    from interpret.privacy import DPExplainableBoostingClassifier, DPExplainableBoostingRegressor

    kind = DPExplainableBoostingRegressor if source.is_regression else DPExplainableBoostingClassifier
    return kind(**PRIVACY, n_jobs=1)


def references(source: Source, train: pd.DataFrame, test: pd.DataFrame) -> dict[str, float]:
    """Returns the scores of scikit-learn's untuned models, of the better one on a fifth of the rows, and of DP-EBM."""
    features = numbers_and_texts(pd.concat([train, test], ignore_index=True).drop(columns=source.label))
    labels = train[source.label].to_numpy()

    def score(model: Any, table: pd.DataFrame = features, rows: slice = slice(None)) -> float:
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            model.fit(table.iloc[: len(train)].iloc[rows], labels[rows])
            unseen = table.iloc[len(train) :]
            outputs = model.predict(unseen)[:, None] if source.is_regression else model.predict_proba(unseen)
        names = None if source.is_regression else [str(name) for name in model.classes_]
        return scores(test[source.label], names, outputs)["score"]

    kinds = {"linear": linear, "boosting": boosting}
    found = {name: score(kind(source, features)) for name, kind in kinds.items()}
    found["fifth"] = max(
        float(np.mean([score(kind(source, features), rows=slice(first, None, 5)) for first in range(5)]))
        for kind in kinds.values()
    )

    # DP-EBM takes at most two classes, and no missing number.
    if source.is_regression or len(set(labels)) == 2:
        filled = features.fillna(features.median(numeric_only=True))
        found["dpEbm"] = float(np.mean([score(dp_ebm(source), filled) for _ in range(DP_EBM_RUNS)]))
    return found
