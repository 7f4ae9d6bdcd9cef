"""The page decision: whether a person is needed, why, and by when."""
