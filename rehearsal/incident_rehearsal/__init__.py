"""The cluster simulator: an API server, controllers, kubelets, Prometheus and a virtual clock.

It is in-memory, single-threaded and deterministic for a given seed. The demos, tests and benchmarks use it; the
operator's processes never import it.
"""
