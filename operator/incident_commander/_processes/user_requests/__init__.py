"""User decisions (approve, reject, undo, claim, release, snooze, close, note), shared by the CLI, chat and the API.

``rules`` validates a request, ``preflight`` predicts the executor's refusals, and ``submit`` writes to the cluster.
"""
