"""Analysers for containers that do not start: images, configuration and mounts."""

from incident_commander.moved import names_of

__getattr__ = names_of("incident_agents._diagnosis.analysers.startup.startup")
