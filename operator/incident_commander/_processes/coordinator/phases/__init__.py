"""Pure handlers for each phase of an Incident."""
