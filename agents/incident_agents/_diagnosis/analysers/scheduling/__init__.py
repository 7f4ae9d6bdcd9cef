"""Analysers for pods that cannot be scheduled."""
