"""Estimates of what model requests will cost."""
