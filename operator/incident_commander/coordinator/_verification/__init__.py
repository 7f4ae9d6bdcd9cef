"""The Incident's side of verification: what its status says about the fix, and what a poll records. Pure."""
