"""``list``: print the Incidents of one namespace or of all."""
