"""The change journal: edits of cluster objects, with their previous versions.

Two agents (``WRITERS``) keep independent journals. An action may only revert to a version that both recorded.
"""
