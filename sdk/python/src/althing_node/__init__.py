"""Python client for an Althing node: jobs, studies, privacy budgets, models and events."""

from .connection import Node, connect
from .default_training import train_model
from .errors import AlthingError, AnswerWarning, RefusedError
from .follow import follow
from .frames import frame
from .jobs import read_code, read_job
from .models import fetch_weights
from .scalars import log_scalar
from .testnet import LocalFederation, start_testnet
from .training_files import approve_training

__all__ = [
    "AlthingError",
    "AnswerWarning",
    "LocalFederation",
    "Node",
    "RefusedError",
    "approve_training",
    "connect",
    "fetch_weights",
    "follow",
    "frame",
    "log_scalar",
    "read_code",
    "read_job",
    "start_testnet",
    "train_model",
]
