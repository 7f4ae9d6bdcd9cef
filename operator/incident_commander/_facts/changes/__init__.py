"""What changed in a workload and its configuration, when, and by which writer. Pure."""
