"""Request metrics: the catalogue of known families, and how to find and count them for a workload."""
