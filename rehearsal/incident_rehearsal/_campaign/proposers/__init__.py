"""Careless and hostile authors of FixProposals, and the invariants for their proposed fixes."""
