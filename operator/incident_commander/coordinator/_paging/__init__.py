"""Page for an outage that has no fix in time, and give one answer for one outage."""
