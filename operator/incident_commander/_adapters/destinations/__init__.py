"""Notification destinations: one module per product, each exporting a ``DRIVER``."""

from collections.abc import Mapping

from incident_commander._adapters.destinations import (
    cloudevents,
    datadog,
    jira,
    mail,
    opsgenie,
    pagerduty,
    ses,
    slack_app,
    slack_webhook,
    sns,
    teams,
    webhook,
)
from incident_commander._core.ports import Destination, Driver

_ALL: tuple[Driver[Destination], ...] = (
    slack_app.DRIVER,
    slack_webhook.DRIVER,
    teams.DRIVER,
    mail.DRIVER,
    pagerduty.DRIVER,
    opsgenie.DRIVER,
    jira.DRIVER,
    datadog.DRIVER,
    sns.DRIVER,
    ses.DRIVER,
    cloudevents.DRIVER,
    webhook.DRIVER,
)
DRIVERS: Mapping[str, Driver[Destination]] = {driver.name: driver for driver in _ALL}
"""Drivers by the ``type`` of a destination in ``NOTIFY_DESTINATIONS_FILE``."""
