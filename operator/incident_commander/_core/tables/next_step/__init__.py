"""The table of next steps, which decides what on-call should do."""
