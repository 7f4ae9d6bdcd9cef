"""Analysers for failed, stuck and paused custom resources."""
