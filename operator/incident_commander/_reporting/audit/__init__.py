"""A tamper-evident audit log for sinks outside the cluster."""
