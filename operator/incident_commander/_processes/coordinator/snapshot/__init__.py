"""The reads of one reconcile: each object, list and series is requested once."""
