"""The resolution agent: proposes plans from Runbooks, best first."""
