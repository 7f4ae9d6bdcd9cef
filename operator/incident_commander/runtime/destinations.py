"""Which destinations messages have: those of ``NOTIFY_DESTINATIONS_FILE``, and the webhook of ``NOTIFY_URL``."""

from __future__ import annotations

from collections.abc import Mapping

from incident_commander.adapters.destinations import BY_FORMAT, DRIVERS
from incident_commander.errors import ConfigurationError
from incident_commander.ports import Destination
from incident_commander.runtime.drivers import Configured, entries, read_yaml
from incident_commander.settings import PREFIX, Settings

WEBHOOK = "webhook"
"""The destination that ``NOTIFY_URL`` names, the same one whatever its format."""
CONFIG_MAP, FILE = "notification-destinations", "destinations.yaml"
"""Where the chart has the file."""
MOST = 16
"""As many as ``Incident.status.delivered`` has room for."""


def configured(settings: Settings) -> dict[str, Configured[Destination]]:
    """All of them by name. Raises ``ConfigurationError``."""
    found, problems = read_destinations(settings)
    if problems:
        raise ConfigurationError(next(iter(problems.values())))
    return found


def read_destinations(settings: Settings) -> tuple[dict[str, Configured[Destination]], dict[str, str]]:
    """Return the well-formed destinations and the errors of the others, by name ("" for the whole file)."""
    found: dict[str, Configured[Destination]] = {}
    problems: dict[str, str] = {}
    if (file := settings.notify_destinations_file) is not None:
        where = f"{PREFIX}NOTIFY_DESTINATIONS_FILE: {file}"
        try:
            found, errors = _parse_each(file.read_text(encoding="utf-8"))
            problems = {name: f"{where}: {error}" for name, error in errors.items()}
        except (OSError, UnicodeDecodeError) as error:
            problems[""] = f"{where} cannot be read: {error}"
        except ConfigurationError as error:
            problems[""] = f"{where}: {error}"
    of_old = {"url": settings.notify_url, "urlFile": settings.notify_url_file, "tokenFile": settings.notify_token_file}
    options = {name: str(value) for name, value in of_old.items() if value is not None}
    if options.keys() & {"url", "urlFile"}:
        if WEBHOOK in found:
            problems[""] = (
                f"{PREFIX}NOTIFY_DESTINATIONS_FILE: {WEBHOOK} is the destination that {PREFIX}NOTIFY_URL or "
                f"{PREFIX}NOTIFY_URL_FILE names; choose another name, or leave that setting out"
            )
        found[WEBHOOK] = Configured(BY_FORMAT[settings.notify_format], options)
    if len(found) > MOST:
        problems[""] = f"there are {len(found)} destinations of messages; at most {MOST} can be served"
    return dict(list(found.items())[:MOST]), problems


def _parse_each(text: str) -> tuple[dict[str, Configured[Destination]], dict[str, str]]:
    document = read_yaml(text)
    if not isinstance(document, Mapping):
        return _entries(document), {}
    found, errors = dict[str, Configured[Destination]](), dict[str, str]()
    for name, entry in document.items():
        try:
            found |= _entries({name: entry})
        except ConfigurationError as error:
            errors[name] = str(error)
    return found, errors


def parsed(text: str) -> dict[str, Configured[Destination]]:
    """The file's content: ``NAME: {type: slack, ...}``. Raises ``ConfigurationError`` that says where and what."""
    return _entries(read_yaml(text))


def _entries(document: object) -> dict[str, Configured[Destination]]:
    return entries(document, DRIVERS, "a destination", "{type: slack, urlFile: ...}")
