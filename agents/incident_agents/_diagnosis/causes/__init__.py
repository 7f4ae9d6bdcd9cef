"""Compare each finding with the failure, and compute its confidence."""
