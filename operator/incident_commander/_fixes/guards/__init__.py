"""Safety checks that run immediately before every write, one guard per file. Only ``gather`` performs I/O.

The executor enforces them. The coordinator, the agents and ``doctor`` evaluate them in advance.
"""
