"""Federated training of scikit-learn's linear models and MLPs, as a replacement for `fit`."""

from __future__ import annotations

import copy
import functools
import os
from typing import Any, Callable, Mapping, Sequence

import numpy

from .dense import DenseModel, Loss
from .persons import persons_in
from .trainer import digest, serve

CLASSIFIERS = ("LogisticRegression", "SGDClassifier", "LinearSVC", "MLPClassifier")
REGRESSORS = ("LinearRegression", "Ridge", "SGDRegressor", "MLPRegressor")
# By the estimator's `loss`.
LOSSES: dict[str, Loss] = {
    "log_loss": "logistic",
    "log": "logistic",
    "hinge": "hinge",
    "squared_hinge": "squared_hinge",
    "squared_error": "squared",
    "squared_loss": "squared",
}


def train(
    name: str,
    estimator: Any,
    X: Any,
    y: Any,
    *,
    classes: Sequence[Any] | None = None,
    bounds: tuple[float, float] | None = None,
    persons: Any = None,
    groups: Any = None,
    metrics: Mapping[str, Callable[[Any, Any, Any], float]] | None = None,
    directory: str | os.PathLike[str] | None = None,
) -> Any:
    """Waits for a job that names this trainer, trains its rounds, and returns the fitted estimator.

    The estimator supplies the loss, hidden layers and activation. The job controls optimization, so the estimator's
    penalty, solver and learning rate are ignored. The result supports `predict`, `predict_proba` and `partial_fit`.

    Args:
        X: a numeric array, data frame or sparse matrix. Scale columns by public constants, not by statistics of the
            records. Pass all rows, because the node holds out a test set.
        classes: for classifiers, the public list of classes, in the same order at every organization and in the
            schema. A class may have no local records.
        bounds: for regressors, the label's public bounds, as in the schema.
        persons: the ID of each row's person, or the name of the column of X that holds it, which is then not a feature.
            Epsilon protects all rows of a person together. The schema must name a `person`.
        groups: the record that each row belongs to, for jobs with `privacy.unit: record`. Epsilon protects a whole group,
            whose loss is the sum over its rows. The node does not know that groups are persons, so prefer `persons`.
        metrics: more metrics by name, for jobs that list them in `training.metrics`. `metric(estimator, X, y)` is given
            the rows of one record, group or person, and returns one value for them.

    Raises:
        TypeError: the estimator is not a linear model or MLP. Trees, for example, cannot be averaged.
        ValueError: `classes` or `bounds` is missing or does not match the labels, X has text or missing values, or a
            person ID is missing or invalid.
        AlthingError: the node refused this process. The message says what to do.
    """
    kind = type(estimator).__name__
    if kind not in CLASSIFIERS and kind not in REGRESSORS:
        raise TypeError(_refusal(kind))
    if persons is not None and groups is not None:
        raise ValueError("Pass `persons` or `groups`, not both.")
    grouped = persons_in(X, persons)
    if isinstance(persons, str) and hasattr(X, "drop"):
        X = X.drop(columns=persons)
    inputs, labels = _numbers(X), numpy.asarray(y)
    if labels.shape != (inputs.shape[0],):
        raise ValueError(f"y must have one value for each of the {inputs.shape[0]} rows of X.")
    if kind in CLASSIFIERS:
        listed = numpy.asarray(_given(classes, "classes"))
        targets = (labels[:, None] == listed[None, :]).astype(float)
        if not targets.any(1).all():
            raise ValueError("Some labels are not among the classes.")
        # Of two classes, the odds of the second say all.
        targets = targets[:, 1:] if len(listed) == 2 else targets
        scale, middle, known = 1.0, 0.0, listed
    else:
        least, largest = _given(bounds, "bounds")
        scale, middle, known = (largest - least) / 2, (largest + least) / 2, None
        targets = ((numpy.clip(labels.astype(float), least, largest) - middle) / scale)[:, None]
    owners = None if groups is None else numpy.unique(numpy.asarray(groups), return_inverse=True)[1].ravel()
    model = DenseModel(inputs, targets, _loss_of(estimator, targets.shape[1]), owners=owners, persons=grouped, **_network_of(estimator))

    def fill(target: Any) -> Any:
        """Gives an estimator the model's current parameters, in the label's unit."""
        shown = copy.copy(model)
        last = [model.weights[-1] * scale, model.biases[-1] * scale + middle]
        # scikit-learn sorts classes.
        last = last if known is None else [_in_order(one, known.argsort()) for one in last]
        shown.weights, shown.biases = [*model.weights[:-1], last[0]], [*model.biases[:-1], last[1]]
        return _fitted(target, shown, None if known is None else numpy.sort(known), X)

    @functools.lru_cache(1)
    def current(_parameters: bytes) -> Any:
        return fill(copy.deepcopy(estimator))

    def measure(metric: Callable[[Any, Any, Any], float], record: int) -> float:
        rows, _ = model.rows_of(numpy.array([record]))
        return metric(current(model.read().tobytes()), X.iloc[rows] if hasattr(X, "iloc") else inputs[rows], labels[rows])

    model.metrics = {key: functools.partial(measure, metric) for key, metric in (metrics or {}).items()}
    serve(name, model, _digests(inputs, labels, owners) if grouped is None else grouped, directory)
    return fill(estimator)


def _refusal(kind: str) -> str:
    if kind == "Pipeline":
        return "Pass the last step of the pipeline, and X transformed with public constants. A step that is fitted on the records, such as a StandardScaler, breaks the privacy guarantee."
    known = ", ".join([*CLASSIFIERS, *REGRESSORS])
    return f"{kind} is not supported. Federated training averages parameters, which trees, neighbors and kernels lack. Use one of {known}, or `althing_node.torch`."


def _given(value: Any, name: str) -> Any:
    if value is None:
        raise ValueError(f"Pass `{name}`. They must be public and the same at every organization.")
    return value


def _numbers(X: Any) -> Any:
    """As an array, or a sparse matrix with rows. Messages quote no values."""
    if hasattr(X, "tocsr"):
        inputs = X.tocsr().astype(float)
        values = inputs.data
    else:
        columns = getattr(X, "dtypes", None)
        if columns is not None:
            texts = [str(name) for name, kind in columns.items() if kind.kind not in "biuf"]
            if texts:
                raise ValueError(f"Columns {', '.join(texts)} are not numbers. Encode them with a public list of values, the same at every organization.")
            X = X.to_numpy(float, na_value=numpy.nan)
        try:
            values = inputs = numpy.asarray(X, float)
        except (TypeError, ValueError):
            raise ValueError("X has values that are not numbers.") from None
    if inputs.ndim != 2:
        raise ValueError(f"X must have rows and columns; it has {inputs.ndim} dimensions.")
    if not numpy.isfinite(values).all():
        raise ValueError("X has missing or infinite values. Impute them with public constants, not with statistics of the records.")
    return inputs


def _loss_of(estimator: Any, outputs: int) -> Loss:
    kind = type(estimator).__name__
    if kind in ("LogisticRegression", "MLPClassifier"):
        return "logistic" if outputs == 1 else "softmax"
    loss = getattr(estimator, "loss", "squared_error")
    if loss not in LOSSES:
        raise TypeError(f'{kind}(loss="{loss}") is not supported. Use one of {", ".join(LOSSES)}.')
    return LOSSES[loss]


def _network_of(estimator: Any) -> dict[str, Any]:
    if not type(estimator).__name__.startswith("MLP"):
        return {}
    seed = estimator.random_state if isinstance(estimator.random_state, int) else None
    return {"hidden": numpy.ravel(estimator.hidden_layer_sizes).tolist(), "activation": estimator.activation, "seed": seed}


def _digests(inputs: Any, labels: numpy.ndarray, owners: numpy.ndarray | None) -> list[bytes]:
    parts: list[list[bytes]] = [[] for _ in range(len(labels) if owners is None else owners.max(initial=-1) + 1)]
    for place, label in enumerate(labels.tolist()):
        row = inputs[place]
        values = [row.tobytes()] if isinstance(row, numpy.ndarray) else [row.indices.astype("<i8").tobytes(), row.data.tobytes()]
        parts[place if owners is None else owners[place]] += [*values, repr(label).encode()]
    return [digest(*one) for one in parts]


def _in_order(outputs: numpy.ndarray, order: numpy.ndarray) -> numpy.ndarray:
    """A single output is that of the second class."""
    return outputs[..., order] if outputs.shape[-1] > 1 else outputs * (1 if order[0] == 0 else -1)


def _fitted(estimator: Any, model: DenseModel, classes: numpy.ndarray | None, X: Any) -> Any:
    """As `fit` leaves an estimator."""
    if hasattr(estimator, "partial_fit"):
        # For all that it needs to go on from here. No record is in this.
        zeros = numpy.zeros((1, X.shape[1]))
        if classes is None:
            estimator.partial_fit(zeros, [0.0])
        else:
            estimator.partial_fit(zeros, classes[:1], classes=classes)
    columns = list(getattr(X, "columns", []))
    if columns and all(isinstance(one, str) for one in columns):
        estimator.feature_names_in_ = numpy.asarray(columns, object)
    estimator.n_features_in_ = X.shape[1]
    if type(estimator).__name__.startswith("MLP"):
        estimator.coefs_, estimator.intercepts_ = list(model.weights), list(model.biases)
        return estimator
    weights, biases = model.weights[0], model.biases[0]
    if classes is not None:
        estimator.classes_, estimator.coef_, estimator.intercept_ = classes, weights.T.copy(), biases.copy()
        return estimator
    estimator.coef_ = weights[:, 0].copy()
    estimator.intercept_ = biases.copy() if type(estimator).__name__ == "SGDRegressor" else float(biases[0])
    return estimator
