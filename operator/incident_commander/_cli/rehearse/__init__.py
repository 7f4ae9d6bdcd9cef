"""The implementation of ``incident-commander rehearse``."""
