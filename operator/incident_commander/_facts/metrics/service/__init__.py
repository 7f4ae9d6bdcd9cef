"""The one measure of how a workload and its callers serve: pods, errors, latency and traffic."""
