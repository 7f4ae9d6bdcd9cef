"""Analysers for failed requests: Services, DNS, routes, policies, certificates and dependencies."""
