"""Rank the likely causes of an incident from evidence. ``engine`` is the entry point.

Analysers build on ``case``, ``topology``, ``metrics`` and ``symptoms``. Each may import those listed before it.
"""
