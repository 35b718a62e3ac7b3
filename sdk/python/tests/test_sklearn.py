"""Dense models: their gradients, and what comes of a scikit-learn estimator."""

import unittest
from unittest import mock

import numpy
from althing_node import sklearn
from althing_node.dense import DenseModel
from althing_node.persons import Persons

try:
    import pandas
    import scipy.sparse
    import sklearn as installed
    from sklearn import linear_model, neural_network, svm
except ImportError:
    installed = None

ALL = numpy.arange(60)


def records():
    random = numpy.random.default_rng(5)
    inputs = random.normal(size=(60, 4))
    return inputs, inputs @ numpy.array([1.0, -2.0, 0.5, 0.0])


def models():
    """Each loss, and a network, over rows that are records and over records of several rows."""
    inputs, values = records()
    classes = numpy.eye(3)[numpy.digitize(values, [-1, 1])]
    for owners in (None, ALL // 4):
        for loss in ("softmax", "logistic", "hinge", "squared_hinge"):
            yield DenseModel(inputs, classes, loss, owners=owners)
        yield DenseModel(inputs, values[:, None] / 9, "squared", owners=owners)
        yield DenseModel(inputs, classes, "softmax", hidden=[5, 3], activation="tanh", owners=owners)


class TestDense(unittest.TestCase):
    def test_sums_clipped_gradients_as_they_are_one_by_one(self):
        for model in models():
            chosen = ALL[:15] if model._order is not None else ALL
            model.write(numpy.random.default_rng(2).normal(size=model.read().size))
            total, within = model.clipped_sum(chosen, 0.7)
            each = [model.gradient_sum(numpy.array([record])) for record in chosen]
            norms = [numpy.linalg.norm(one) for one in each]
            expected = sum(one * min(1, 0.7 / max(norm, 1e-9)) for one, norm in zip(each, norms))
            numpy.testing.assert_allclose(total, expected, atol=1e-9)
            self.assertEqual(within, sum(norm <= 0.7 for norm in norms))

    def test_clips_the_mean_gradient_of_a_persons_drawn_rows(self):
        inputs, values = records()
        persons = Persons(numpy.sqrt(ALL).astype(int), 60)
        persons.begin(6, is_steady=False)
        by_row, by_person = (DenseModel(inputs, (values > 0)[:, None], "logistic", hidden=[3], seed=1, persons=one) for one in (None, persons))
        everyone = ALL[: len(persons)]
        drawn = [persons.rows_of(one) for one in everyone[:, None]]
        means = [numpy.mean([by_row.gradient_sum(row) for row in rows[:, None]], 0) for rows in drawn]
        norm = numpy.median([numpy.linalg.norm(one) for one in means])
        total, within = by_person.clipped_sum(everyone, norm)
        numpy.testing.assert_allclose(total, sum(one * min(1, norm / numpy.linalg.norm(one)) for one in means), atol=1e-12)
        self.assertEqual(within, len(persons) // 2)
        numpy.testing.assert_allclose(by_person.evaluate(everyone, 0.7), sum(numpy.array(by_row.evaluate(rows, 0.7)) / len(rows) for rows in drawn))

    def test_gradients_are_those_of_the_loss(self):
        for model in models():
            chosen = ALL[3:7]
            start = numpy.random.default_rng(3).normal(size=model.read().size).astype(numpy.float32).astype(float)
            direction = numpy.random.default_rng(4).normal(size=start.size)
            model.write(start)
            slope = model.gradient_sum(chosen) @ direction
            losses = []
            for step in (1e-6, -1e-6):
                model.write(start + step * direction)
                losses.append(model.evaluate(chosen, 1e9)[0])
            self.assertAlmostEqual((losses[0] - losses[1]) / 2e-6, slope, delta=1e-4 * max(1, abs(slope)))

    def test_clips_each_layer_to_its_own_norm(self):
        inputs, values = records()
        model = DenseModel(inputs, (values > 0)[:, None], "logistic", hidden=[3], seed=1)
        one = model.clipped_sum_by_layer(ALL[:1], {"0": 1e-3, "1": 2e-3})
        numpy.testing.assert_allclose([numpy.linalg.norm(one[:15]), numpy.linalg.norm(one[15:])], [1e-3, 2e-3])

    def test_a_record_beyond_all_numbers_takes_no_others_along(self):
        inputs, values = records()
        inputs = inputs.copy()
        # As some programs write what is missing.
        inputs[4] = numpy.finfo(float).max
        for loss, hidden in [("hinge", []), ("squared", []), ("logistic", [3])]:
            model = DenseModel(inputs, (values > 0)[:, None], loss, hidden=hidden, seed=1)
            model.write(model.read() + 3)
            layers = {layer: 0.1 for layer in model._layers}
            everybody = numpy.arange(len(values))
            with self.subTest(loss), numpy.errstate(all="ignore"):
                for ask in (lambda chosen: model.clipped_sum(chosen, 0.1)[0], lambda chosen: model.clipped_sum_by_layer(chosen, layers)):
                    numpy.testing.assert_array_equal(ask(everybody), ask(numpy.delete(everybody, 4)))
                figures = model.evaluate(everybody, 8)
                self.assertTrue(0 <= figures[0] <= 8 * len(values) and 0 <= figures[1] <= len(values), figures)

    def test_learns(self):
        inputs, values = records()
        for hidden in ([], [8]):
            model = DenseModel(inputs, (values > 0)[:, None], "logistic", hidden=hidden, seed=1)
            self.assertEqual(model.update(ALL, 50, 10, 0.5), 300)
            self.assertGreater(model.evaluate(ALL, 8)[1], 57)


@unittest.skipIf(installed is None, "scikit-learn and pandas are not installed")
class TestSklearn(unittest.TestCase):
    def fitted(self, estimator, X, y, **options):
        """With a node that trains on all records."""

        def serve(name, model, digests, directory):
            self.digests = digests
            model.update(numpy.arange(len(digests)), 200, 20, 0.1)

        with mock.patch.object(sklearn, "serve", serve):
            return sklearn.train("ward", estimator, X, y, **options)

    def test_fits_classifiers(self):
        inputs, values = records()
        two = numpy.where(values > 0, "stays", "home")
        three = numpy.array(["home", "ward", "icu"])[numpy.digitize(values, [-1, 1])]
        network = neural_network.MLPClassifier(hidden_layer_sizes=(8,), random_state=1)
        for estimator in [linear_model.LogisticRegression(), linear_model.SGDClassifier(), svm.LinearSVC(), network]:
            for labels, classes in [(two, ["stays", "home"]), (three, ["ward", "home", "icu", "elsewhere"])]:
                fitted = self.fitted(type(estimator)(**estimator.get_params()), inputs, labels, classes=classes)
                self.assertEqual(fitted.classes_.tolist(), sorted(classes))
                self.assertGreater((fitted.predict(inputs) == labels).mean(), 0.7, estimator)
                if hasattr(fitted, "partial_fit"):
                    fitted.partial_fit(inputs, labels)
        self.assertEqual(len(set(self.digests)), 60)

    def test_measures_a_metric_with_the_current_estimator(self):
        inputs, values = records()
        labels = numpy.where(values > 0, "stays", "home")
        means = []

        def serve(name, model, digests, directory):
            for _ in range(2):
                means.append(numpy.mean([model.metrics["right"](record) for record in ALL]))
                model.update(ALL, 20, 20, 0.1)
            means.append(numpy.mean([model.metrics["right"](record) for record in ALL]))

        metrics = {"right": lambda estimator, X, y: estimator.score(X, y)}
        with mock.patch.object(sklearn, "serve", serve):
            fitted = sklearn.train("ward", linear_model.LogisticRegression(), inputs, labels, classes=["stays", "home"], metrics=metrics)
        self.assertLess(means[0], 0.7)
        self.assertEqual(means[-1], fitted.score(inputs, labels))

    def test_the_estimator_and_the_export_have_the_metrics_that_were_evaluated(self):
        inputs, values = records()
        labels = numpy.array(["home", "ward", "icu"])[numpy.digitize(values, [-1, 1])]
        found = {}

        def serve(name, model, digests, directory):
            model.update(ALL, 2, 20, 0.1)
            model.write(exported := model.read())
            found.update(exported=exported, evaluated=model.evaluate(ALL, 99))

        with mock.patch.object(sklearn, "serve", serve):
            for estimator in (linear_model.LogisticRegression(), neural_network.MLPClassifier((3,))):
                fitted = sklearn.train("ward", estimator, inputs, labels, classes=["ward", "home", "icu"])
                chances = fitted.predict_proba(inputs)[ALL, numpy.searchsorted(fitted.classes_, labels)]
                numpy.testing.assert_allclose(found["evaluated"], [-numpy.log(chances).sum(), 60 * fitted.score(inputs, labels)])
            fitted = sklearn.train("ward", linear_model.Ridge(), inputs, values, bounds=(-8, 10))
        # The export predicts the label scaled to the range from -1 to 1.
        numpy.testing.assert_allclose(1 + 9 * (inputs @ found["exported"][:4] + found["exported"][4]), fitted.predict(inputs))
        self.assertAlmostEqual(found["evaluated"][0], (((fitted.predict(inputs) - values) / 9) ** 2).sum())

    def test_fits_regressors(self):
        inputs, values = records()
        for kind in (linear_model.LinearRegression, linear_model.Ridge, linear_model.SGDRegressor):
            fitted = self.fitted(kind(), inputs, values, bounds=(-8, 10))
            numpy.testing.assert_allclose(fitted.predict(inputs), values, atol=0.3)
        fitted = self.fitted(neural_network.MLPRegressor(hidden_layer_sizes=(8,), random_state=1), inputs, values, bounds=(-8, 10))
        self.assertGreater(fitted.score(inputs, values), 0.9)

    def test_takes_data_frames_and_sparse_matrices(self):
        inputs, values = records()
        inputs[inputs < 0.3] = 0
        labels, expected = values > 0, None
        frame = pandas.DataFrame(inputs, columns=list("abcd"), index=ALL + 7).astype({"a": "Float64"})
        for X in (inputs, frame, scipy.sparse.coo_matrix(inputs)):
            y = pandas.Series(labels, ALL + 7) if X is frame else labels
            fitted = self.fitted(linear_model.LogisticRegression(), X, y, classes=[False, True])
            expected = fitted.predict(inputs) if expected is None else expected
            self.assertGreater((fitted.predict(X) == expected).mean(), 0.95)
        fitted = self.fitted(linear_model.LogisticRegression(), frame, labels, classes=[False, True])
        self.assertEqual(fitted.feature_names_in_.tolist(), list("abcd"))

    def test_takes_a_patients_rows_as_one_record(self):
        inputs, values = records()
        groups = numpy.array([f"patient {place // 5}" for place in ALL])
        self.fitted(linear_model.LogisticRegression(), inputs, values > 0, classes=[False, True], groups=groups)
        self.assertEqual(len(set(self.digests)), 12)

    def test_takes_persons_from_a_column_that_is_no_feature(self):
        inputs, values = records()
        frame = pandas.DataFrame(inputs, columns=list("abcd")).assign(patient=ALL // 5)
        options = {"classes": [False, True], "persons": "patient"}
        fitted = self.fitted(linear_model.LogisticRegression(), frame, values > 0, **options)
        self.assertEqual(self.digests.digests, Persons(range(12), 12).digests)
        self.assertEqual(fitted.feature_names_in_.tolist(), list("abcd"))
        self.assertGreater(fitted.score(frame[list("abcd")], values > 0), 0.9)
        missing = frame.assign(patient=pandas.array([None, *ALL[1:]], "Int64"))
        for X, more, reason in [(frame, {"groups": ALL}, "not both"), (inputs, {}, "no column"), (missing, {}, "index 0 has no person ID")]:
            with self.assertRaisesRegex(ValueError, reason):
                self.fitted(linear_model.LogisticRegression(), X, values > 0, **options, **more)

    def test_says_what_is_wrong_and_quotes_no_value(self):
        inputs, values = records()
        labels, missing = values > 0, numpy.where(inputs > 2, numpy.nan, inputs)
        named = pandas.DataFrame({"age": ["Ann Example"] * 60})
        logistic, classes = linear_model.LogisticRegression(), {"classes": [False, True]}
        for estimator, X, y, options, reason in [
            (logistic, inputs, labels, {}, "classes"),
            (logistic, inputs, labels, {"classes": [False]}, "not among"),
            (logistic, missing, labels, classes, "missing"),
            (logistic, named, labels, classes, "^Columns age are not numbers"),
            (logistic, named.to_numpy(), labels, classes, "^X has values that are not numbers.$"),
            (logistic, inputs, labels[:5], classes, "60 rows"),
            (linear_model.Ridge(), inputs, values, {}, "bounds"),
            (linear_model.SGDRegressor(loss="huber"), inputs, values, {"bounds": (-9, 9)}, "huber"),
        ]:
            with self.assertRaisesRegex((TypeError, ValueError), reason):
                self.fitted(estimator, X, y, **options)

    def test_refuses_what_cannot_be_averaged(self):
        from sklearn.ensemble import RandomForestClassifier
        from sklearn.pipeline import make_pipeline

        for estimator, reason in [(RandomForestClassifier(), "trees"), (make_pipeline(linear_model.Ridge()), "last step")]:
            with self.assertRaisesRegex(TypeError, reason):
                self.fitted(estimator, *records())


if __name__ == "__main__":
    unittest.main()
