"""Follow the current failure of an Incident's target, and start again when another one replaces it."""
