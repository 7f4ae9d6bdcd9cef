"""One of Amazon's services on loopback. What botocore's model of it does not allow is refused, as by AWS."""

import base64
import functools
import json
import re
import struct
from abc import abstractmethod
from binascii import crc32
from collections.abc import Iterator
from datetime import datetime
from typing import Any
from urllib.parse import unquote

import botocore.session
from aiohttp import web
from botocore.model import OperationModel, ServiceModel, Shape

from tests.unit.adapters.destinations.products.amazon import Amazon

_TYPES: dict[str, type | tuple[type, ...]] = {
    "string": str,
    "integer": int,
    "long": int,
    "double": (int, float),
    "float": (int, float),
    "boolean": bool,
    "blob": (bytes, str),
    "timestamp": (datetime, int, float, str),
    "structure": dict,
    "map": dict,
    "list": list,
}
Event = tuple[str, dict[str, Any]]
"""Its type, and what it has. Types that end in `Exception` end the stream."""


def wrong(shape: Shape, value: Any, place: str = "it") -> Iterator[str]:
    """Whatever the model does not allow; botocore itself looks at few bounds, and at no pattern."""
    if getattr(shape, "document_type", False) or getattr(shape, "is_document_type", False):
        return
    if not isinstance(value, _TYPES[shape.type_name]):
        yield f"{place} must be a {shape.type_name}"
        return
    size = value if isinstance(value, int | float) else len(value) if hasattr(value, "__len__") else 0
    if not shape.metadata.get("min", size) <= size <= shape.metadata.get("max", size):
        yield f"{place} must be from {shape.metadata.get('min')} to {shape.metadata.get('max')}"
    if shape.type_name == "string":
        pattern = shape.metadata.get("pattern")
        if pattern and "\\P" not in pattern and re.fullmatch(pattern, value) is None:
            yield f"{place} must match {pattern}"
        if shape.metadata.get("enum") and value not in shape.metadata["enum"]:
            yield f"{place} must be one of {shape.metadata['enum']}"
    elif shape.type_name == "structure":
        yield from (f"{place} needs {name}" for name in shape.metadata.get("required", []) if name not in value)
        yield from (f"{place} has no {name}" for name in value if name not in shape.members)  # type: ignore[attr-defined]
        for name, member in shape.members.items():  # type: ignore[attr-defined]
            if name in value:
                yield from wrong(member, value[name], f"{place}.{name}")
    elif shape.type_name == "list":
        for one in value:
            yield from wrong(shape.member, one, f"{place}[]")  # type: ignore[attr-defined]


def frame(event: Event) -> bytes:
    """https://smithy.io/2.0/aws/amazon-eventstream.html: lengths, headers, payload, each with its checksum."""
    name, content = event
    refused = name.endswith("Exception")
    headers = {":message-type": "exception" if refused else "event", ":content-type": "application/json"}
    headers[":exception-type" if refused else ":event-type"] = name
    packed = b"".join(
        struct.pack("!B", len(key)) + key.encode() + struct.pack("!BH", 7, len(value)) + value.encode()
        for key, value in headers.items()
    )
    payload = json.dumps(content, default=lambda found: base64.b64encode(found).decode()).encode()
    prelude = struct.pack("!II", len(packed) + len(payload) + 16, len(packed))
    whole = prelude + struct.pack("!I", crc32(prelude)) + packed + payload
    return whole + struct.pack("!I", crc32(whole))


@functools.cache
def service_model(name: str) -> ServiceModel:
    return botocore.session.Session().get_service_model(name)


class Service(Amazon):
    """``service`` is its name in the SDK."""

    service: str

    @abstractmethod
    def carry_out(self, operation: str, asked: dict[str, Any]) -> dict[str, Any]:
        """The answer to a request that is right. A list of events becomes a stream."""

    def busy(self) -> web.Response:
        return refused("ThrottlingException", 429)

    def answer(self, request: web.Request, body: bytes) -> web.Response:
        if not self.signed(request, body):
            return refused("InvalidSignatureException", 403)
        operation, asked = self._operation(request, body)
        if found := list(wrong(operation.input_shape, asked)):
            return refused("ValidationException", 400, "; ".join(found))
        answer = self.carry_out(operation.name, asked)
        shape, headers, content = operation.output_shape, {}, {}
        payload, raw = shape.serialization.get("payload"), None
        for name, value in answer.items():
            member = shape.members[name]
            if isinstance(value, list) and member.type_name == "structure":
                events = b"".join(frame(event) for event in value)
                stream = "application/vnd.amazon.eventstream"
                return web.Response(body=events, content_type=stream, headers=headers)
            assert not list(wrong(member, value, name)), list(wrong(member, value, name))
            if member.serialization.get("location") == "header":
                headers[member.serialization["name"]] = value
            elif name == payload and member.type_name == "blob":
                raw = value
            else:
                content[name] = value
        return web.json_response(content, headers=headers) if raw is None else web.Response(body=raw, headers=headers)

    def _operation(self, request: web.Request, body: bytes) -> tuple[OperationModel, dict[str, Any]]:
        """Whose address it is, and all that is asked: what stands in the address, too."""
        model = service_model(self.service)
        path = request.raw_path.partition("?")[0]
        flags = {name for name, value in request.query.items() if not value}
        for operation in map(model.operation_model, model.operation_names):
            address, _, flag = operation.http["requestUri"].partition("?")
            found = re.fullmatch(re.sub(r"\{(\w+)\+?\}", r"(?P<\1>[^/]*)", address), path)
            if found and operation.http["method"] == request.method and flags == {*filter(None, [flag])}:
                named = {name: unquote(value) for name, value in found.groupdict().items()}
                members = operation.input_shape.members.items()
                names = {member.serialization.get("name", name): name for name, member in members}
                payload = operation.input_shape.serialization.get("payload")
                if payload is not None and operation.input_shape.members[payload].type_name == "blob":
                    return operation, {payload: body, **named}
                told = json.loads(body) if body else {}
                return operation, {names[name]: value for name, value in {**told, **named}.items()}
        raise AssertionError(f"{self.service} has no {request.method} {path}")


def refused(code: str, status: int, message: str = "no") -> web.Response:
    return web.json_response({"message": message}, status=status, headers={"x-amzn-ErrorType": code})
