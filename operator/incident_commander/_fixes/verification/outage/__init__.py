"""Assess an outage once after a fix, and take the verdict and the undo from two tables. Pure."""
