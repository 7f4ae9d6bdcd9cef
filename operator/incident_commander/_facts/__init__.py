"""Collect evidence through ports, and derive the facts that hold under any policy.

Nothing here chooses a fix or writes to a workload.
"""
