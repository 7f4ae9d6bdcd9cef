"""Planning of a FixProposal: its steps, their relevance, and the check that a plan derives from it."""
