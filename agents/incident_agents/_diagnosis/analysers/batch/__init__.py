"""Jobs and disruption budgets."""
