"""Analysers for containers that start but do not stay healthy."""
