"""Incidents for the dependencies of another namespace's failing workload."""
