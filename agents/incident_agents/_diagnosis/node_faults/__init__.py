"""Node errors, node removals and the workloads that exhaust a node."""
