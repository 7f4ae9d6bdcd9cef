"""``approve`` and ``undo`` for a plan whose writes need the user's own credentials.

These commands may run with an administrator's permissions. They take from an Incident only what its certificate signs,
and compute every write again from the change journals or from Helm's history.
"""
