"""Detects spam from word and character frequencies."""

import althing_node.sklearn as althing
import numpy
import pandas
from sklearn.linear_model import LogisticRegression
from sklearn.model_selection import train_test_split

table = pandas.read_csv("spambase.csv")
kinds = table.pop("type")
X, X_test, y, y_test = train_test_split(numpy.log1p(table), kinds, test_size=0.2)

model = LogisticRegression(max_iter=1000)
althing.train("mail-sklearn", model, X, y, classes=["nonspam", "spam"])

print(f"{model.score(X_test, y_test):.1%} accuracy on {len(y_test)} test emails")
