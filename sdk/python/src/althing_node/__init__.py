"""Python client for an Althing node: jobs, privacy budgets, models and events."""

from .connection import AlthingError, AnswerWarning, Node, connect
from .follow import follow
from .frames import frame
from .jobs import read_job
from .models import fetch_weights

__all__ = ["AlthingError", "AnswerWarning", "Node", "connect", "fetch_weights", "follow", "frame", "read_job"]
