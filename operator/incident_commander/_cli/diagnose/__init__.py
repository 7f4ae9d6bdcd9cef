"""``incident-commander diagnose`` for a live namespace, a bundle or pasted text."""
