"""Additions to the diagnosis of an Incident that no alert opened."""
