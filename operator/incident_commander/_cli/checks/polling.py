"""Check alert polling from the gateway's metrics, because its network access differs from doctor's."""

import re
from collections.abc import Iterator

from incident_commander._adapters.kubernetes.http_answer import ServiceResponse
from incident_commander._adapters.kubernetes.service_proxy import ServiceClient
from incident_commander._cli.checks.facts import Facts, Unread
from incident_commander._cli.checks.finding import Finding, fail, ok, unknown, warn
from incident_commander._cli.checks.inputs import find_env_value, read
from incident_commander.api import kinds

_CHECK = "Alert polling"
_POLLS = re.compile(rb'^incident_commander_gateway_polls_total\{result="(\w+)"\} [1-9]', re.M)
_ERRORS = re.compile(rb"^incident_commander_gateway_poll_errors [1-9]", re.M)


async def read_polling_metrics(web: ServiceClient, facts: Facts, gateway: str) -> ServiceResponse | Unread | None:
    """Return the gateway's metrics, or None if it does not poll."""
    if not find_env_value(facts.list_objects(kinds.DEPLOYMENT), "INCIDENT_COMMANDER_ALERT_POLLING_URL"):
        return None
    return await read(lambda: web.get(f"{gateway.rstrip('/')}/metrics"))


def check_polling(facts: Facts) -> Iterator[Finding]:
    """Check that the gateway's latest poll read every replica and stored its alerts."""
    if facts.polling_metrics is None:
        return
    page = b"" if isinstance(facts.polling_metrics, Unread) else facts.polling_metrics.body
    results = set(_POLLS.findall(page))
    advice = (
        f"check alertPolling and the NetworkPolicies on both sides: kubectl logs service/gateway -n {facts.namespace}"
    )
    if not results:
        yield unknown(_CHECK, "the gateway's metrics show no finished poll", "retry when the gateway is ready")
    elif results == {b"Failed"}:
        yield fail(_CHECK, "the gateway cannot read Alertmanager's alerts", advice)
    elif _ERRORS.search(page):
        yield warn(_CHECK, "the latest poll had errors, so alerts may be missing", advice)
    else:
        yield ok(_CHECK, "the gateway reads Alertmanager's alerts")
