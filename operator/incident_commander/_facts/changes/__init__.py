"""Changes to a workload and its configuration, with their times and writers. Pure."""
