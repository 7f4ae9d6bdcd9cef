"""``runbook check``: validation of Runbook files, and a preview of their plans."""
