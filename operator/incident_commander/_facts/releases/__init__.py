"""Judge a rollout or configuration change from request metrics."""
