"""Clients for Prometheus, Alertmanager and compatible APIs (Thanos, Mimir, VictoriaMetrics)."""
