"""The life cycle of a FixProposal. Its Incident records each decision, and its own status mirrors that record."""
