"""Checks of whether a configured language model can carry out an investigation."""
