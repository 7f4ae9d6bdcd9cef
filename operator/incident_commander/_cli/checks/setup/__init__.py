"""Discover the monitoring stack of a cluster without the operator, and derive chart values from it."""
