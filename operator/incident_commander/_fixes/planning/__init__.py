"""Pure derivation of candidate plans from Runbooks.

Agents use it to propose and vote, and the executor to check a plan again before executing it.
"""
