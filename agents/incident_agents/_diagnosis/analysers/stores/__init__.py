"""Analysers for databases, caches and brokers."""
