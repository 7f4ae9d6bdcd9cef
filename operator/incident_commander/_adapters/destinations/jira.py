"""Jira Service Management, Opsgenie's successor: the same alert API at another URL.

https://developer.atlassian.com/cloud/jira/service-desk-ops/rest/v2/api-group-integration-events has the requests, and
https://jira.atlassian.com/browse/JSDCLOUD-14179 says that an alert is found by its alias there too.
"""

from incident_commander._adapters.destinations.opsgenie import build_alert_driver

DRIVER = build_alert_driver(
    "jira",
    "the key of an API integration in a team's operations",
    "https://api.atlassian.com/jsm/ops/integration",
    "set it only to use a relay",
)
