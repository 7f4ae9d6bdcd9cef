"""``incident-commander check-model``."""
