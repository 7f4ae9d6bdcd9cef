"""Invariants about the reverts and undos that only a user can authorise."""
