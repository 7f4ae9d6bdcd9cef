"""What ``helm rollback`` writes, and when it must not run. Pure.

Any user who may edit a namespace's Secrets can edit its releases' records, so they are untrusted input.
"""
