"""Deprecated single-scenario detectors. They can be called by their released names, but no analyser runs them."""
