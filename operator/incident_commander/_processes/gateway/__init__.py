"""The gateway process: the Alertmanager webhook, predictions, health and metrics.

Only ``runtime`` and the simulated cluster start it.
"""
