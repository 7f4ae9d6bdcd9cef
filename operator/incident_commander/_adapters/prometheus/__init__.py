"""Clients for Prometheus, Alertmanager and compatible APIs (Thanos, Mimir, VictoriaMetrics)."""

from incident_commander.moved import names_of

__getattr__ = names_of("incident_commander._adapters.prometheus.metrics")
