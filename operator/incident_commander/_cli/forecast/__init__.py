"""Input, reports and rendering for ``incident-commander forecast``."""
