"""The agents' part in a FixProposal."""
