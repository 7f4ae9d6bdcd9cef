"""Rank the likely causes of an incident from evidence. ``engine`` diagnoses; ``vote`` evaluates a plan.

Analysers build on ``case``, ``topology``, ``metrics`` and ``symptoms``. Each may import those listed before it.
"""
