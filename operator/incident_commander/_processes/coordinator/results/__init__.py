"""The result of a revert, as evidence about the cause."""
