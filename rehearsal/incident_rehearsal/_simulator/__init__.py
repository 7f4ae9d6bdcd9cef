"""A simulated cluster that runs the real operator: an API server, controllers, kubelets, Prometheus and a clock."""
