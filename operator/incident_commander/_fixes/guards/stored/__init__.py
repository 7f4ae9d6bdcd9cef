"""Readers of guard inputs that the CLI also displays. Unlike ``gather``, they do not import the actions."""
