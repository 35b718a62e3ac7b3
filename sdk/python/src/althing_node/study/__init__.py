"""The results of studies, as `node.glm`, `node.coxph`, `node.study` and `node.results` return them."""

from .fits import CoxFit, Fit, GlmFit, Propensity
from .results import Analysis, KaplanMeier, TableOne
from .study import Study
from .summary import Summary

__all__ = ["Analysis", "CoxFit", "Fit", "GlmFit", "KaplanMeier", "Propensity", "Study", "Summary", "TableOne"]
