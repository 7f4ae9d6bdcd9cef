"""Incident history: timelines, records, outages and their impact."""
