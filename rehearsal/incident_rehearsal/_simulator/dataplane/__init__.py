"""Optional models of what applications do to each other: requests, database sessions and disk usage."""
