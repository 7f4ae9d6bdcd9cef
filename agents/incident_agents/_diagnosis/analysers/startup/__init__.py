"""Analysers for containers that do not start: images, configuration and mounts."""
