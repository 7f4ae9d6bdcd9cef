"""Execution of a certified plan: re-verify → guards → dry-run → intent → write → record, or undo.

Only ``runtime`` and the simulated cluster start the executor. It reaches external systems through ports.
"""
