"""The end-to-end harness: cluster, monitoring, operator processes and reports."""
