"""Queue metrics: the catalogue of known families, the workloads that use a queue, and how to read its series."""
