"""Manifests, changes and error rates for the tools."""
