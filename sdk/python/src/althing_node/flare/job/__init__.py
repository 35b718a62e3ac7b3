"""Finds out what a project's FLARE job would do, by running its definition against stand-ins for FLARE's classes.

The definition stops where it would start the job. Whatever it has added to the job by then either runs here or is
refused by name. This guards against losing a filter by accident. It does not replace a review of the code.
"""
