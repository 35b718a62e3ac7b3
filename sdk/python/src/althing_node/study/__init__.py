"""The results of studies, as `node.glm`, `node.coxph`, `node.study` and `node.results` return them."""

from .aft import AftFit
from .categorical import MultinomialFit, OrdinalFit
from .fits import CoxFit, Fit, GlmFit, Propensity
from .results import CumulativeIncidence, KaplanMeier, MetaAnalysis, TableOne, Validation
from .study import Analysis, Study
from .summary import Summary

__all__ = ["AftFit", "Analysis", "CoxFit", "CumulativeIncidence", "Fit", "GlmFit", "KaplanMeier", "MetaAnalysis", "MultinomialFit", "OrdinalFit", "Propensity", "Study", "Summary", "TableOne", "Validation"]
