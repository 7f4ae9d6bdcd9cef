"""Record the autonomy table's decision in a plan, and check it during the vote and before the write."""
