"""Parsing of Prometheus API responses."""

import json
import re
from collections.abc import Mapping
from typing import Any

from incident_commander._core.ports.metrics import Rule
from incident_commander.errors import MetricsUnavailable, QueryRefused

_INVALID_QUERY = ("bad_data", "400")
"""``errorType`` of a query that cannot be parsed; our other parameters are always right."""
_INVALID_METRICSQL = re.compile(
    r"unparsed data|error parsing regexp|(?:unknown|unsupported) func|unexpected number of args"
)
"""VictoriaMetrics' ``errorType`` is the HTTP status, and 422 also stands for timeouts and exceeded limits."""
DENY_PARTIAL_RESPONSE = {"partial_response": "false", "deny_partial_response": "1"}
"""Thanos and VictoriaMetrics would leave a store's data out without an error; others ignore these parameters."""
_QUERY_WARNING_PREFIX = "PromQL "
"""Prefix of warnings about the expression (``util/annotations``). Other warnings indicate failed stores."""


def explain_partial_response(response: Mapping[str, Any]) -> str:
    """Return why a successful response is partial, or an empty string if it is complete.

    VictoriaMetrics sets ``isPartial``. Thanos and Prometheus remote read return warnings.
    """
    warnings = [str(warning) for warning in response.get("warnings") or []]
    gaps = [warning for warning in warnings if not warning.startswith(_QUERY_WARNING_PREFIX)]
    return "; ".join(gaps[:3]) or ("a storage node did not respond (isPartial)" if response.get("isPartial") else "")


def parse_response(base: str, name: str, status: int, body: bytes) -> dict[str, Any]:
    """Decode the response to the query ``name``. Raises ``MetricsUnavailable`` if it failed or is partial."""
    try:
        response = json.loads(body)
    except ValueError:
        response = None
    if not isinstance(response, dict) or "status" not in response:
        excerpt = body[:200].decode("utf-8", "replace").strip()
        raise MetricsUnavailable(f"{base}: {status}, not a Prometheus API response: {excerpt!r}")
    if response["status"] != "success":
        message = f"{base}: {name}: {status} {response.get('errorType')}: {response.get('error')}"
        error_type = response.get("errorType")
        is_invalid = error_type in _INVALID_QUERY or (error_type == "422" and _INVALID_METRICSQL.search(message))
        raise QueryRefused(message) if is_invalid else MetricsUnavailable(message)
    if gap := explain_partial_response(response):
        raise MetricsUnavailable(f"{base}: {name}: partial response: {gap}")
    return response


def parse_rules(data: Mapping[str, Any]) -> list[Rule]:
    """Parse the ``data`` of the rules API. Raises KeyError, TypeError or ValueError if it is malformed."""
    return [
        Rule(str(rule["name"]), str(rule["query"]), rule["type"] == "alerting", dict(rule.get("labels") or {}))
        for group in data["groups"] or ()
        for rule in group["rules"] or ()
    ]
