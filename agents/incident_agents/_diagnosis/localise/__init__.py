"""Rank workloads by what changed at the onset, from metrics, logs and spans."""
