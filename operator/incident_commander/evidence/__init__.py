"""Evidence about a target: collection through ports, citation, redaction, and log and time series analysis.

Used by agents, guards, actions and planning.
"""
