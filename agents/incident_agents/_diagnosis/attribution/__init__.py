"""Attribute a measured symptom to a change."""
