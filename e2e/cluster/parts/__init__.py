"""The local cluster: a single Kubernetes node built from host processes, for machines without Docker."""
