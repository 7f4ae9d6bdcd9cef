"""Check and run the ``helm rollback`` of a certified plan."""
