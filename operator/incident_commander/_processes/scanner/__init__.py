"""Sources of Incidents other than alert rules: the forecast scanner and the failure detector."""
