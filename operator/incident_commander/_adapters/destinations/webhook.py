"""A generic JSON webhook: one POST per notification, with an optional bearer token."""

import json
from collections.abc import Callable, Iterator
from dataclasses import MISSING, asdict, fields
from pathlib import Path
from typing import Any

from pydantic.alias_generators import to_camel
from yarl import URL

from incident_commander._adapters.destinations.content import list_commands
from incident_commander._adapters.destinations.http import Poster, Request
from incident_commander._adapters.options import parse_address
from incident_commander._adapters.proxy import environment_proxy
from incident_commander._adapters.secret_files import read_secret_file
from incident_commander._core.ports import Driver, Notice, Options
from incident_commander.api.meta import format_time
from incident_commander.errors import ConfigurationError

_REQUIRED_FIELDS = frozenset(
    field.name for field in fields(Notice) if field.default is MISSING or field.name == "act_by"
)
SETTINGS = {
    "url": "the webhook URL",
    "urlFile": "a file containing the URL, if the URL is secret; re-read for each message",
    "tokenFile": "a file containing a bearer token; re-read for each message",
}


def build_webhook(options: Options, body: Callable[[Notice], dict[str, Any]], *, by_proxy: bool = False) -> Poster:
    """Return a destination that posts ``body(notice)``, through the environment's proxy if ``by_proxy`` is set.

    The URL and token are re-read for each message, so they can be rotated. The URL is never logged.
    """

    def requests(options: Options, notice: Notice, key: str, _: bool) -> Iterator[Request]:
        try:
            to = _load_url(options)
            proxy = environment_proxy(to) if by_proxy else None
            yield Request(to, json.dumps(body(notice)).encode(), _build_headers(options, key), proxy)
        except (OSError, ValueError) as error:
            raise ConfigurationError(f"{type(error).__name__}: {error}") from error

    return Poster(options, requests)


def check(options: Options) -> None:
    """Validate the URL at startup, and raise ``ConfigurationError`` if it is unusable."""
    try:
        _load_url(options)
    except (OSError, ValueError) as error:
        raise ConfigurationError(f"urlFile: {error}") from error


def json_body(notice: Notice) -> dict[str, Any]:
    """Return the notice's fields in camelCase, plus its kubectl commands. Empty optional fields are omitted."""
    body = {to_camel(name): value for name, value in asdict(notice).items() if value or name in _REQUIRED_FIELDS}
    for key in body.keys() & {"summary", "escalation"}:
        body[key] = {name: value for name, value in body[key].items() if value is not None}
    body["at"] = format_time(notice.at)
    if notice.links:
        body["links"] = dict(notice.links)
    body["actBy"] = format_time(notice.act_by) if notice.act_by is not None else None
    return {"version": "1", **body, "commands": list_commands(notice)}


DRIVER: Driver[Poster] = Driver("webhook", SETTINGS, lambda options: build_webhook(options, json_body), check)


def _build_headers(options: Options, key: str) -> dict[str, str]:
    # The key is a string as in RFC 8941 (draft-ietf-httpapi-idempotency-key-header-07).
    headers = {"Content-Type": "application/json", "Idempotency-Key": f'"{key}"'}
    if "tokenFile" in options:
        token = read_secret_file(Path(options["tokenFile"]), allow_empty=True)
        headers["Authorization"] = f"Bearer {token}"
    return headers


def _load_url(options: Options) -> URL:
    """Load the webhook URL. A ``ConfigurationError`` never includes the URL, which may be secret."""
    text = read_secret_file(Path(options["urlFile"])) if "urlFile" in options else options.get("url", "")
    names = "the webhook's address (url or urlFile)"
    return parse_address(text.strip(), names)
