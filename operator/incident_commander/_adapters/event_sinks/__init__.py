"""Audit event sinks. Each module exports a ``DRIVER``."""

from collections.abc import Mapping

from incident_commander._adapters.event_sinks import dynamodb, file, kinesis, postgresql, s3
from incident_commander._core.ports import Driver, EventSink

_ALL: tuple[Driver[EventSink], ...] = (
    dynamodb.DRIVER,
    kinesis.DRIVER,
    s3.DRIVER,
    postgresql.DRIVER,
    file.DRIVER,
)
DRIVERS: Mapping[str, Driver[EventSink]] = {driver.name: driver for driver in _ALL}
"""Drivers by sink ``type`` in ``AUDIT_SINKS_FILE``."""
