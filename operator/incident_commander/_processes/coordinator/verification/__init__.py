"""The Incident's side of verification: the fix, the changes around it, and what a poll records."""
