"""Level-triggered models of the Kubernetes controllers, with their real events and messages."""
