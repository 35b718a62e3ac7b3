"""Turns a data frame into a federation, as a notebook would. The last testnet is left for the end of Python to stop."""

import althing_node as althing
import numpy
import pandas

random = numpy.random.default_rng(1)
frame = pandas.DataFrame({"site": ["a", "b", "c"] * 100, "age": random.uniform(20, 90, 300)})
frame["weight"] = 60 + 0.2 * frame.age + random.normal(size=300)
frame["stage"] = pandas.Categorical(random.integers(1, 4, 300), categories=[3, 9, 1, 2])
frame["band"] = pandas.cut(frame.age.where(frame.age > 25), [25, 50, 100])
frame["region"] = random.choice(["NA", "EU", "-", None], 300)
frame["stay"] = pandas.to_timedelta(random.integers(1, 500, 300), unit="h")

try:
    althing.start_testnet(frame, site_column="hospital")
    raise AssertionError("A missing column was accepted.")
except althing.AlthingError as error:
    assert (error.code, 'no column "hospital"' in str(error)) == ("usage.invalid", True), error

frame["score"] = numpy.where(frame.index < 6, 999, frame.index % 40)
try:
    althing.start_testnet(frame, site_column="site")
    raise AssertionError("A code for missing values was accepted.")
except althing.AlthingError as error:
    assert (error.code, "pass accept=True" in str(error)) == ("data.unlikely_values", True), error

federation = althing.start_testnet(frame, site_column="site", accept=True)
assert list(federation.sites) == ["a", "b", "c"]
fit = federation.glm("weight ~ age", data="records", family="gaussian")
numpy.testing.assert_allclose(fit.params["age"], numpy.polyfit(frame.age, frame.weight, 1)[0], rtol=1e-5)

means = frame.groupby("stage", observed=True).weight.mean()
fit = federation.glm("weight ~ stage", data="records", family="gaussian")
numpy.testing.assert_allclose(list(fit.params), [means[3], means[1] - means[3], means[2] - means[3]], rtol=1e-5)

fit = federation.glm("weight ~ stay", data="records", family="gaussian")
days = frame.stay / pandas.Timedelta(days=1)
numpy.testing.assert_allclose(fit.params["stay"], numpy.polyfit(days, frame.weight, 1)[0], rtol=1e-4)

fit = federation.glm("weight ~ region", data="records", family="gaussian")
assert (list(fit.params.index), fit.dropped) == (["(Intercept)", "regionEU", "regionNA"], frame.region.isna().sum())

# One site flags this study, which leaves out its oldest patient.
federation.glm("weight ~ age", data="records", family="gaussian", where=f"age < {frame.age.nlargest(2).mean()}")
