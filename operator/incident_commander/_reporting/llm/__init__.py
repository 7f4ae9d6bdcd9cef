"""Language model prompts, routing and budgets. Model output is informational and never triggers an action."""
