"""The webhook's OpenAPI description, written explicitly because FastAPI does not parse its body."""

from typing import Any

from fastapi import FastAPI
from fastapi.openapi.utils import get_openapi

from incident_commander._facts.intake.correlate import Fate
from incident_commander._facts.intake.foreign import IgnoreReason
from incident_commander.api.incident import AlertStatus

ALERTS_PATH = "/api/v1/alerts"
_Schema = dict[str, Any]
_TEXT: _Schema = {"type": "string"}
_TEXTS: _Schema = {"type": "object", "additionalProperties": _TEXT}


def _one_of(*values: str) -> _Schema:
    return {"type": "string", "enum": list(values)}


def _object(**properties: _Schema) -> _Schema:
    return {"type": "object", "properties": properties}


_SETTLED = _object(
    fingerprint=_TEXT, fate=_one_of(*Fate), incident={"type": "string", "description": "namespace/name, or empty"}
)
_ACKNOWLEDGED = _object(
    alerts={"type": "array", "items": _SETTLED},
    truncatedAlerts={"type": "integer"},
    left={
        "type": "array",
        "description": "Alerts that were ignored. Omitted if there are none.",
        "items": _object(
            fingerprint=_TEXT,
            reason=_one_of(IgnoreReason.SIGNAL, IgnoreReason.OTHER_CLUSTER, IgnoreReason.NAMESPACE_DELETED),
        ),
    },
    unreadable={"type": "integer", "description": "Entries without labels, if any."},
)
_ALERT = _object(
    status=_one_of(*AlertStatus),
    labels=_TEXTS,
    annotations=_TEXTS,
    startsAt={"type": "string", "format": "date-time"},
    endsAt={"type": "string", "format": "date-time"},
    generatorURL=_TEXT,
    fingerprint=_TEXT,
)
_WEBHOOK: _Schema = {
    "type": "object",
    "description": (
        "Alertmanager's webhook. Unknown fields are ignored, and malformed values are coerced where that is safe."
    ),
    "required": ["alerts"],
    "properties": {
        "version": _TEXT,
        "groupKey": _TEXT,
        "groupLabels": _TEXTS,
        "commonLabels": _TEXTS,
        "status": _TEXT,
        "truncatedAlerts": {"type": "integer", "minimum": 0},
        "alerts": {"type": "array", "items": {"$ref": "#/components/schemas/WebhookAlert"}},
    },
}
_REFUSED = _object(error=_TEXT, field={"type": "string", "description": "e.g. alerts[2].startsAt"})


def _describe_response(description: str, schema: _Schema) -> _Schema:
    return {"description": description, "content": {"application/json": {"schema": schema}}}


RESPONSES: dict[int, _Schema] = {
    200: _describe_response("Every alert is stored.", _ACKNOWLEDGED),
    400: _describe_response("Malformed body. `field` is the path of the invalid value.", _REFUSED),
    401: _describe_response("No bearer token, or one that the API server does not accept.", _REFUSED),
    403: _describe_response(
        "The token's user may not create Incidents in the namespace. Nothing was stored.", _REFUSED
    ),
    408: _describe_response("Timed out reading the body.", _REFUSED),
    413: _describe_response("The body is too large.", _REFUSED),
    415: _describe_response("Not application/json.", _REFUSED),
    503: _describe_response("Overloaded, or the API server is unavailable. Retry after `Retry-After`.", _REFUSED),
}


def describe(app: FastAPI, alerts: str) -> _Schema:
    """Return the OpenAPI document. ``alerts`` is the webhook's description."""
    if app.openapi_schema is None:
        document = get_openapi(title=app.title, version=app.version, routes=app.routes)
        components = document.setdefault("components", {})
        components.setdefault("schemas", {}).update(Webhook=_WEBHOOK, WebhookAlert=_ALERT)
        components["securitySchemes"] = {"bearer": {"type": "http", "scheme": "bearer"}}
        body = {"application/json": {"schema": {"$ref": "#/components/schemas/Webhook"}}}
        operation = {"summary": "Alerts", "description": alerts, "requestBody": {"required": True, "content": body}}
        responses = {str(status): response for status, response in RESPONSES.items()}
        document["paths"][ALERTS_PATH] = {"post": operation | {"security": [{"bearer": []}], "responses": responses}}
        app.openapi_schema = document
    return app.openapi_schema
