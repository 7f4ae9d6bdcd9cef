"""The report of a campaign, as JSON and HTML."""
