"""The Kubernetes API client."""

from incident_commander.moved import names_of

__getattr__ = names_of("incident_commander._adapters.kubernetes.cluster")
