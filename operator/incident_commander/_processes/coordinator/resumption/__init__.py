"""Resumption of an Incident that was escalated because a component of the operator was unavailable."""
