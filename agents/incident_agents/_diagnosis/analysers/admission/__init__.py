"""Analysers for requests that the API server rejects: admission policies, quotas and terminating namespaces."""

from incident_commander.moved import names_of

__getattr__ = names_of("incident_agents._diagnosis.analysers.admission.admission")
