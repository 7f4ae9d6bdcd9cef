"""The measurement that made an Incident Critical."""

from incident_commander.api.meta import Model, Text, Timestamp


class SevereHarm(Model):
    """The harm that made the Incident Critical. It is never withdrawn."""

    at: Timestamp
    """Time of the measurement."""
    message: Text
    """The measurement."""
