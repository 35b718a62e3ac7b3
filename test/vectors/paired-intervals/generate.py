"""Writes two models' random predictions, with their measures and the standard errors of their differences."""

import json

import numpy
from scipy import special, stats
from sklearn import metrics

random = numpy.random.default_rng(1)


def case(classes, persons, most_rows):
    person = numpy.repeat(numpy.arange(persons), random.integers(1, most_rows + 1, persons))
    width = classes if classes > 2 else 1

    def shared():
        """Noise that the rows of a person mostly share."""
        return random.normal(size=(persons, width))[person] + 0.3 * random.normal(size=(len(person), width))

    truth = shared()
    scores = [truth + spread * shared() for spread in (0.5, 1)]
    if classes == 0:
        labels, outputs = (truth + 0.5 * shared())[:, 0].round(2), [one[:, 0].round(2) for one in scores]
    elif classes == 2:
        labels, outputs = (truth + shared() > 1)[:, 0] * 1, [special.expit(one[:, 0] - 1).round(2) for one in scores]
        outputs = [one.clip(0.01, 0.99) for one in outputs]
    else:
        labels = (truth + shared()).argmax(1)
        outputs = [(random_counts(special.softmax(one, 1)) + 1) / (125 + classes) for one in scores]
    weights = 1 / numpy.bincount(person)[person]

    measures = {"r2": metrics.r2_score} if classes == 0 else {"auc": auc, "logLoss": metrics.log_loss}
    expected = {}
    for name, measure in measures.items():

        def gain(drawn, measure=measure):
            weight = weights * numpy.bincount(drawn, minlength=persons)[person]
            return numpy.subtract(*(measure(labels, one, sample_weight=weight) for one in outputs))

        resampled = stats.bootstrap([numpy.arange(persons)], gain, n_resamples=2000, method="percentile", rng=random)
        model, other = (measure(labels, one, sample_weight=weights) for one in outputs)
        expected[name] = {"model": model, "other": other, "bootstrapError": resampled.standard_error}

    given = {"labels": labels.tolist(), "outputs": [one.ravel().tolist() for one in outputs]}
    exact = delong(labels, outputs) if classes == 2 and most_rows == 1 else None
    return {"classes": classes, "persons": person.tolist(), **given, "expected": expected, "delong": exact}


def random_counts(probabilities):
    return numpy.array([random.multinomial(125, row) for row in probabilities])


def auc(labels, outputs, sample_weight):
    return metrics.roc_auc_score(labels, outputs, sample_weight=sample_weight, multi_class="ovr")


def delong(labels, outputs):
    """The interval from the matrix of all pairs, with Student's quantile for the rarer class."""
    first, second = (numpy.sign(one[labels == 1, None] - one[None, labels == 0]) / 2 for one in outputs)
    pairs = first - second
    variance = pairs.mean(1).var(ddof=1) / pairs.shape[0] + pairs.mean(0).var(ddof=1) / pairs.shape[1]
    return stats.t.interval(0.95, min(pairs.shape) - 1, pairs.mean(), variance**0.5)


print(json.dumps([case(*shape) for shape in [(2, 300, 1), (2, 200, 4), (3, 150, 3), (0, 300, 1), (0, 200, 4)]]))
