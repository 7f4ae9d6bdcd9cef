"""The one dependency graph: which workloads call, consume, produce and share what, and how that is known. Pure."""
