"""The states of a job."""

# A failed or waiting job may go on; the others never do.
ENDED = ("completed", "aborted", "rejected", "failed", "expired", "missed")
