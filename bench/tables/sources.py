"""The tables of `npm run bench -- tables`.

They come from the R packages named, through Rdatasets (Vincent Arel-Bundock), and from the Python package ISLP
(James, Witten, Hastie, Tibshirani and Taylor).
"""

from typing import NamedTuple


class Source(NamedTuple):
    package: str
    item: str
    label: str
    is_regression: bool = False
    # Columns that give the label away, identify a person, or repeat a part of a timestamp.
    dropped: tuple[str, ...] = ()


# The defaults were chosen on these tables.
DEVELOPMENT = [
    Source("modeldata", "lending_club", "Class"),
    Source("DAAG", "nassCDS", "dead", False, ("injSeverity",)),
    Source("carData", "MplsStops", "problem"),
    Source("modeldata", "mlc_churn", "churn"),
    Source("wooldridge", "loanapp", "approve", False, ("action", "reject")),
    Source("wooldridge", "alcohol", "employ", False, ("status", "inwf")),
    Source("medicaldata", "covid_testing", "result", False, ("ct_result",)),
    Source("lme4", "VerbAgg", "resp", False, ("r2",)),
    Source("AER", "Fertility2", "morekids"),
    Source("openintro", "nycflights", "arr_delay", True),
    Source("stevedata", "gss_wages", "realrinc", True),
    Source("modeldata", "check_times", "check_time", True),
    Source("ggplot2", "diamonds", "price", True),
    Source("Ecdat", "BudgetFood", "wfood", True),
    Source("mlmRev", "Chem97", "score", True),
    Source("causaldata", "cps_mixtape", "re78", True),
    Source("plyr", "baseball", "rbi", True),
]
# These are only measured. All but the last two were chosen before any result on them was known.
UNSEEN = [
    Source("modeldata", "credit_data", "Status"),
    Source("DAAG", "monica", "outcome"),
    Source("modeldata", "taxi", "tip"),
    Source("openintro", "mn_police_use_of_force", "is_911_call"),
    Source("openintro", "yrbss", "gender"),
    Source("stevedata", "TV16", "votetrump", False, ("uid",)),
    Source("Ecdat", "Computers", "price", True),
    Source("mosaicData", "Births", "births", True, ("wday", "month", "day_of_year", "day_of_month", "day_of_week")),
    Source("modeldata", "deliveries", "time_to_delivery", True),
    Source("dplyr", "storms", "wind", True, ("status", "category")),
    Source("nycflights13", "weather", "temp", True, ("dewp", "year", "month", "day", "hour")),
    Source("causaldata", "restaurant_inspections", "inspection_score", True),
    Source("sampleSelection", "nlswork", "ln_wage", True, ("idcode",)),
    Source("ratdat", "surveys", "weight", True, ("record_id",)),
    Source("gt", "pizzaplace", "price", True, ("id",)),
    Source("lme4", "InstEval", "y", True, ("s",)),
    # An earlier default model did badly on these.
    Source("ISLP", "Bikeshare", "bikers", True, ("casual", "registered")),
    Source("ISLP", "NYSE", "log_volume", True, ("train",)),
]
SOURCES = {source.item: source for source in DEVELOPMENT + UNSEEN}
