"""Ownership, call and address relations between workloads, for analysers, ``metrics`` and ``symptoms``."""
