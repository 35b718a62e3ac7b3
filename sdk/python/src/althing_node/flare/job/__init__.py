"""Reads the FLARE job that a project defines, in Python or in configuration files, and runs none of it.

The node runs plain FedAvg, so whatever else the job would do is refused by name. Only what is known to leave the
updates and their mean unchanged passes. This guards against losing a filter by accident. It does not replace a review
of the code, which can do anything once it runs.
"""
