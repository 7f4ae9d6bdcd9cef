"""The verification agent: checks that a plan passes a dry run and can be undone and verified."""
