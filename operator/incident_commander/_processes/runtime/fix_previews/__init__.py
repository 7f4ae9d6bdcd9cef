"""The verification agent's responses to previews of FixProposals."""
