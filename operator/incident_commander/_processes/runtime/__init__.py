"""Process wiring: the Kopf watch, work queues, Leases and components. Only ``cli`` starts processes."""
