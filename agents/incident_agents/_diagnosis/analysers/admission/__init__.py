"""Analysers for requests that the API server rejects: admission policies, quotas and terminating namespaces."""
