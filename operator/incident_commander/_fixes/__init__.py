"""Plan, allow, compute and verify a fix, and keep the change journal from which reverts are made."""
