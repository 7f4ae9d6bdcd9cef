"""Conversion of alerts to Incidents: parsing, targeting, fingerprints, correlation and storm control. Pure."""
