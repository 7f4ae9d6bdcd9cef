"""Decide with the shared attribution table which steps in a service are a fix's own. Pure."""
