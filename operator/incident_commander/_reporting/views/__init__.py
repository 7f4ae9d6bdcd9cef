"""Typed, redacted views of an Incident, shared by the CLI, notifications, reports and the API. Pure."""
