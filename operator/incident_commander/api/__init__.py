"""Shared API types: resources of the group ``incidentcommander.io``, statements, causes and reasons.

Any package may import this one. It imports only ``errors``.
"""
