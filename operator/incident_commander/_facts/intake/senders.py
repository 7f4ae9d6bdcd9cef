"""Conversion of other senders' payloads to Alertmanager's webhook format.

Sources: Prometheus' own messages to an Alertmanager (a list of alerts; Prometheus 2 with ``api_version: v1``);
Grafana's legacy alerting, pkg/services/alerting/notifiers/webhook.go; Azure Monitor, "Common alert schema"; Amazon SNS,
"HTTP/HTTPS notification JSON format".
"""

import json
from collections.abc import Mapping
from typing import Any

from incident_commander._facts.intake.target import get_candidates
from incident_commander._facts.kube import fields
from incident_commander.errors import InvalidPayload

_AZURE = "azureMonitorCommonAlertSchema"
_SNS_ADVICE = (
    "Amazon SNS cannot send the required token: subscribe a function to the topic that posts Message to this "
    "address with a bearer token, and publish Alertmanager's webhook JSON as Message"
)


def to_webhook(document: object) -> dict[str, Any]:
    """Convert a document to Alertmanager's webhook format.

    Raises ``InvalidPayload`` if it has no alerts, with a workaround if one exists.
    """
    if isinstance(document, list):
        return {"alerts": document}
    if not isinstance(document, dict):
        raise InvalidPayload("", "the body must be a JSON object: Alertmanager's webhook")
    if "alerts" in document:
        return document
    if "SubscribeURL" in document or document.get("Type") == "Notification":
        return to_webhook(_unwrap_sns(document))
    if document.get("schemaId") == _AZURE:
        return {"alerts": [_convert_azure(fields.mapping(document, "data"))]}
    if "evalMatches" in document or "ruleName" in document:
        return _convert_legacy_grafana(document)
    if str(document.get("schemaId", "")).startswith("AzureMonitor"):
        raise InvalidPayload("schemaId", "enable the common alert schema in the action group")
    raise InvalidPayload("alerts", "is required: a list of alerts, as in Alertmanager's webhook")


def _unwrap_sns(document: Mapping[str, Any]) -> object:
    """Unwrap an SNS message. Its URLs are untrusted and never fetched."""
    if "SubscribeURL" in document:
        raise InvalidPayload("SubscribeURL", f"is ignored: the gateway never confirms SNS subscriptions. {_SNS_ADVICE}")
    try:
        return json.loads(str(document.get("Message", "")))
    except ValueError, RecursionError:
        raise InvalidPayload("Message", f"is text, not JSON. {_SNS_ADVICE}") from None


def _convert_azure(data: Mapping[str, Any]) -> dict[str, Any]:
    essentials, context = fields.mapping(data, "essentials"), fields.mapping(data, "alertContext")
    labels = {
        str(dimension.get("name")): dimension.get("value")
        for criterion in fields.items(context, "condition", "allOf")
        for dimension in fields.items(criterion, "dimensions")
    }
    labels |= {"alertname": essentials.get("alertRule"), "severity": essentials.get("severity")}
    labels |= fields.mapping(context, "labels")  # a rule of Managed Prometheus
    annotations = {"description": essentials.get("description")} | fields.mapping(context, "annotations")
    return {
        "status": essentials.get("monitorCondition"),
        "labels": labels,
        "annotations": {name: text for name, text in annotations.items() if text},
        "startsAt": essentials.get("firedDateTime"),
        "endsAt": essentials.get("resolvedDateTime"),
    }


def _convert_legacy_grafana(document: Mapping[str, Any]) -> dict[str, Any]:
    """Convert a legacy Grafana notification to Alertmanager's format, with one alert per matched series.

    Raises ``InvalidPayload`` if it is not resolved and its tags identify no Kubernetes object.
    """
    common = {"alertname": document.get("ruleName")} | fields.mapping(document, "tags")
    label_sets = [common | fields.mapping(match, "tags") for match in fields.items(document, "evalMatches")] or [common]
    resolved = document.get("state") == "ok"
    if not resolved and not any(
        targets.refs or targets.guesses for targets in map(get_candidates, map(_to_string_map, label_sets))
    ):
        raise InvalidPayload(
            "alerts",
            "is missing: this is Grafana's legacy alerting, and neither tags nor evalMatches[].tags names a namespace "
            "and a workload. Add such tags to the rule, or use Grafana's unified alerting",
        )
    annotations = {"summary": document.get("title"), "description": document.get("message")}
    alert = {"status": document.get("state"), "annotations": annotations, "generatorURL": document.get("ruleUrl")}
    return {"alerts": [alert | {"labels": labels} for labels in label_sets], "groupKey": document.get("ruleId")}


def _to_string_map(labels: Mapping[str, Any]) -> dict[str, str]:
    return {name: str(value) for name, value in labels.items()}
