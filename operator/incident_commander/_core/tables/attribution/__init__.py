"""Decide which change a step in a service is attributed to. Diagnosis, detection and verification share this. Pure."""
