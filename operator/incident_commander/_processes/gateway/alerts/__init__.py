"""Alertmanager's webhook: from a notification to stored Incidents."""
