"""Predict what the operator would do in an outage of each workload of a namespace."""
