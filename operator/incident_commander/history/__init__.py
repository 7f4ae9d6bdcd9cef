"""Incident history: timelines, records, audit events, the change journal and reports."""
