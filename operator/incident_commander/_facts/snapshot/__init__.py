"""The evidence that one collection returns, and citations of it."""
