"""The cause table, which compares a finding with the failure."""
