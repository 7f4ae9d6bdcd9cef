"""Load the user's policies, Runbooks and workloads for a campaign."""
