"""The operator's own metrics."""

from incident_commander.moved import names_of

__getattr__ = names_of("incident_commander._adapters.telemetry.registry")
