"""The coordinator reconciles an Incident's status: gather → decide → record. It never modifies a workload.

Only ``runtime`` and the simulated cluster start it. It reaches external systems through ports.
"""
