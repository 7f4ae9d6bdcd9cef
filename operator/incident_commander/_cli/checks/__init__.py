"""``doctor``: check that a cluster is ready for Incident Commander, and suggest a fix for each problem."""
