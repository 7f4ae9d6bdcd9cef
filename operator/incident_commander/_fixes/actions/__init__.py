"""The action catalogue, one action per file. Each turns objects and parameters into a write, an undo and a risk.

Actions are pure and shared by the planner, voters, guards and executor. Re-derivation ignores a step's ``summary`` but
compares ``undo.reason``, so rewording that text invalidates stored plans.
"""
