"""The autonomy table, which decides who applies a fix."""
