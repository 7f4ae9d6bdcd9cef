"""Observable symptoms (alerts, failures, log lines and health), shared by the analysers, engine and report."""
