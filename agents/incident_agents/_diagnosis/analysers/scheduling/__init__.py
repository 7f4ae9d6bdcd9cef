"""Analysers for pods that cannot be scheduled."""

from incident_commander.moved import names_of

__getattr__ = names_of("incident_agents._diagnosis.analysers.scheduling.scheduling")
