"""Measure the facts of the autonomy table for a plan."""
