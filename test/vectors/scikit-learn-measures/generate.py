"""Prints measures.json: random predictions, and what scikit-learn and SciPy say of them."""

import json

import numpy as np
from scipy import stats
from sklearn import metrics
from sklearn.calibration import calibration_curve

random = np.random.default_rng(1)


def classification(classes, rows, steps):
    # Whole steps, so that scores tie.
    p = np.array([random.multinomial(steps, one) for one in random.dirichlet([0.5] * classes, rows)]) / steps
    labels = np.array([random.choice(classes, p=0.8 * one + 0.2 / classes) for one in p])
    answers, two = p.argmax(1), classes == 2
    outputs = p[:, 1] if two else p
    stated = outputs if two else p.max(1)
    came_true, mean_stated = calibration_curve(labels if two else labels == answers, stated, n_bins=10)
    counts = np.unique(np.searchsorted(np.linspace(0, 1, 11)[1:-1], stated), return_counts=True)[1]
    return case(
        classes,
        outputs,
        labels,
        accuracy=metrics.accuracy_score(labels, answers),
        auc=metrics.roc_auc_score(labels, outputs, multi_class="ovr"),
        f1=metrics.f1_score(labels, answers, average="binary" if two else "macro"),
        calibrationError=np.average(abs(came_true - mean_stated), weights=counts),
    )


def regression(rows):
    labels = random.uniform(20, 80, rows).round()
    outputs = (labels + random.normal(2, 7, rows)).round(1)
    return case(
        0,
        outputs,
        labels,
        meanAbsoluteError=metrics.mean_absolute_error(labels, outputs),
        rootMeanSquaredError=metrics.root_mean_squared_error(labels, outputs),
        r2=metrics.r2_score(labels, outputs),
    )


def case(classes, outputs, labels, **measures):
    return dict(classes=classes, outputs=outputs.ravel().tolist(), labels=labels.tolist(), measures=measures)


cases = [classification(2, 120, 64), classification(2, 40, 4), classification(5, 80, 16), regression(60)]
wilson = [[k, n, *stats.binomtest(k, n).proportion_ci(method="wilson")] for k, n in [(0, 9), (81, 263), (1, 1)]]
student = [[freedom, stats.t.ppf(0.975, freedom)] for freedom in [1, 2, 3, 4, 9, 200]]
print(json.dumps(dict(cases=cases, wilson=wilson, student=student)))
