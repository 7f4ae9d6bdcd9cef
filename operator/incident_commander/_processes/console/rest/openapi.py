"""The OpenAPI document, from which the console's TypeScript types are generated."""

from typing import Any

from fastapi import FastAPI
from fastapi.openapi.utils import get_openapi
from pydantic.json_schema import models_json_schema

from incident_commander._processes.console.rest.models import ProblemDetails
from incident_commander._processes.console.rest.problems import MEDIA_TYPE
from incident_commander._processes.console.rest.stream_models import StreamMessage, StreamPing
from incident_commander._processes.user_requests.fix_proposals.request import FixCheck, FixStep

_REF = "#/components/schemas/{model}"
_NESTED_INPUTS = (FixStep.__name__, FixCheck.__name__)
_DESCRIPTION = (
    "Read Incidents and record decisions with your own Kubernetes permissions. "
    "Errors are `application/problem+json` (`ProblemDetails`). `/api/v1/status` reports the size and rate limits. "
    "The WebSocket at `/api/v1/ws` sends `StreamMessage` and accepts `StreamPing`."
)


def build_openapi(app: FastAPI) -> dict[str, Any]:
    """Describe the app's routes, error responses and stream messages."""
    document = get_openapi(title="Incident Commander API", version="v1", description=_DESCRIPTION, routes=app.routes)
    models = (ProblemDetails, StreamMessage, StreamPing)
    _, extra = models_json_schema([(model, "serialization") for model in models], ref_template=_REF)
    schemas = extra["$defs"] | document["components"]["schemas"]
    del schemas["HTTPValidationError"], schemas["ValidationError"]
    problem = {"content": {MEDIA_TYPE: {"schema": {"$ref": _REF.format(model="ProblemDetails")}}}}
    request_bodies = set()
    for operation in (operation for path in document["paths"].values() for operation in path.values()):
        operation["responses"].pop("422", None)
        operation["responses"]["4XX"] = {"description": "The request was refused.", **problem}
        operation["responses"]["5XX"] = {"description": "The console or the cluster is unavailable.", **problem}
        for content in operation.get("requestBody", {}).get("content", {}).values():
            request_bodies.add(content["schema"].get("$ref"))
    for name, schema in schemas.items():
        is_input = _REF.format(model=name) in request_bodies or name in _NESTED_INPUTS
        if "properties" in schema and not is_input:
            _adapt_response_schema(schema)
    document["components"] = {
        "schemas": dict(sorted(schemas.items())),
        "securitySchemes": {"bearer": {"type": "http", "scheme": "bearer", "description": "A Kubernetes token."}},
    }
    return document | {"security": [{"bearer": []}]}


def _adapt_response_schema(schema: dict[str, Any]) -> None:
    """Mark all fields as present, and drop length limits, which redaction markers can exceed."""
    schema["required"] = list(schema["properties"])
    for field in schema["properties"].values():
        for keyword in ("title", "default", "maxLength"):
            field.pop(keyword, None)
