"""The ``doctor`` command. Its checks are in ``incident_commander._cli.checks``."""
