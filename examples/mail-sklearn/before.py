"""Detects spam from word and character frequencies."""

import zlib

import numpy
import pandas
from sklearn.linear_model import LogisticRegression

table = pandas.read_csv("spambase.csv")
kinds = table.pop("type")
features = numpy.log1p(table.astype(float))
# Each record decides its own side. A split by position would let one record move others, and void the guarantee.
is_test = numpy.array([zlib.crc32(row.tobytes()) % 5 == 0 for row in table.to_numpy(float)])
X, X_test, y, y_test = features[~is_test], features[is_test], kinds[~is_test], kinds[is_test]

model = LogisticRegression(max_iter=1000)
model.fit(X, y)

print(f"{model.score(X_test, y_test):.1%} accuracy on {len(y_test)} test emails")
