"""A destination that posts signed CloudEvents to an HTTP endpoint.

https://github.com/cloudevents/spec/blob/v1.0.2/cloudevents/formats/json-format.md is the format, and
https://github.com/standard-webhooks/standard-webhooks/blob/main/spec/standard-webhooks.md the signature.
"""

import base64
import binascii
import hmac
import json
import time
from collections.abc import Iterator

from yarl import URL

from incident_commander._adapters.destinations.http import Poster, Request
from incident_commander._adapters.destinations.webhook import json_body
from incident_commander._adapters.options import parse_address, read_secret
from incident_commander._adapters.proxy import environment_proxy
from incident_commander._core.ports import Driver, Notice, Options
from incident_commander.api.meta import format_time
from incident_commander.errors import ConfigurationError

_SETTINGS = {
    "url": "the receiver's URL",
    "urlFile": "a file containing the URL, if the URL is secret",
    "secretFile": "a file containing the signing secret: whsec_ followed by 24 to 64 random bytes in base64",
}


def _load_config(options: Options) -> tuple[URL, bytes]:
    url = parse_address(read_secret(options, "urlFile") if "urlFile" in options else options.get("url", ""))
    try:
        key = base64.b64decode(read_secret(options, "secretFile").removeprefix("whsec_"), validate=True)
    except binascii.Error:
        key = b""
    if not 24 <= len(key) <= 64:
        raise ConfigurationError("secretFile must hold whsec_ and 24 to 64 bytes in base64")
    return url, key


def _build_requests(options: Options, notice: Notice, key: str, _: bool) -> Iterator[Request]:
    """Yield the request that posts a notification as a CloudEvent, signed with HMAC-SHA256."""
    url, signing_key = _load_config(options)
    event = {
        "specversion": "1.0",
        "id": key,
        "source": "incident-commander",
        "type": f"io.incidentcommander.{notice.event}",
        "subject": f"{notice.namespace}/{notice.name}",
        "time": format_time(notice.at),
        "datacontenttype": "application/json",
        "data": json_body(notice),
    }
    body, now = json.dumps(event).encode(), str(int(time.time()))
    signature = hmac.digest(signing_key, f"{key}.{now}.".encode() + body, "sha256")
    headers = {
        "Content-Type": "application/cloudevents+json",
        "webhook-id": key,
        "webhook-timestamp": now,
        "webhook-signature": f"v1,{base64.b64encode(signature).decode()}",
    }
    yield Request(url, body, headers, environment_proxy(url))


DRIVER: Driver[Poster] = Driver(
    "cloudevents", _SETTINGS, lambda options: Poster(options, _build_requests), _load_config
)
