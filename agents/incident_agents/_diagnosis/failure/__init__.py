"""Establish the failure and its error. Nothing in this package reads a finding."""
