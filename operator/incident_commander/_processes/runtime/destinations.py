"""Notification destinations from ``NOTIFY_DESTINATIONS_FILE`` and ``NOTIFY_URL``."""

from collections.abc import Mapping

from incident_commander._adapters.destinations import BY_FORMAT, DRIVERS
from incident_commander._adapters.text_files import read_text_file
from incident_commander._core.ports import Destination
from incident_commander._processes.runtime.drivers import Configured, parse_entries, read_yaml
from incident_commander.errors import ConfigurationError
from incident_commander.settings import PREFIX, Settings

WEBHOOK = "webhook"
"""The name of the ``NOTIFY_URL`` destination, regardless of its format."""
CONFIG_MAP, FILE = "notification-destinations", "destinations.yaml"
"""The chart's ConfigMap and key for the file."""
MAX_DESTINATIONS = 16
"""The maximum length of ``Incident.status.delivered``."""


def load_destinations(settings: Settings) -> dict[str, Configured[Destination]]:
    """Return all destinations by name. Raises ``ConfigurationError`` if any is invalid."""
    destinations, problems = read_destinations(settings)
    if problems:
        raise ConfigurationError(next(iter(problems.values())))
    return destinations


def read_destinations(settings: Settings) -> tuple[dict[str, Configured[Destination]], dict[str, str]]:
    """Return the well-formed destinations and the errors of the others, by name ("" for the whole file)."""
    destinations: dict[str, Configured[Destination]] = {}
    problems: dict[str, str] = {}
    if (file := settings.notify_destinations_file) is not None:
        where = f"{PREFIX}NOTIFY_DESTINATIONS_FILE: {file}"
        try:
            destinations, errors = _parse_each(read_text_file(file))
            problems = {name: f"{where}: {error}" for name, error in errors.items()}
        except OSError as error:
            problems[""] = f"{where} cannot be read: {error}"
        except ConfigurationError as error:
            problems[""] = f"{where}: {error}"
    legacy = {"url": settings.notify_url, "urlFile": settings.notify_url_file, "tokenFile": settings.notify_token_file}
    options = {name: str(value) for name, value in legacy.items() if value is not None}
    if options.keys() & {"url", "urlFile"}:
        if WEBHOOK in destinations:
            problems[""] = (
                f"{PREFIX}NOTIFY_DESTINATIONS_FILE: {WEBHOOK} is the destination that {PREFIX}NOTIFY_URL or "
                f"{PREFIX}NOTIFY_URL_FILE names; choose another name, or leave that setting out"
            )
        destinations[WEBHOOK] = Configured(BY_FORMAT[settings.notify_format], options)
    if len(destinations) > MAX_DESTINATIONS:
        problems[""] = (
            f"there are {len(destinations)} notification destinations; at most {MAX_DESTINATIONS} are supported"
        )
    return dict(list(destinations.items())[:MAX_DESTINATIONS]), problems


def _parse_each(text: str) -> tuple[dict[str, Configured[Destination]], dict[str, str]]:
    document = read_yaml(text)
    if not isinstance(document, Mapping):
        return _parse_entries(document), {}
    destinations, errors = dict[str, Configured[Destination]](), dict[str, str]()
    for name, entry in document.items():
        try:
            destinations |= _parse_entries({name: entry})
        except ConfigurationError as error:
            errors[name] = str(error)
    return destinations, errors


def parse_destinations(text: str) -> dict[str, Configured[Destination]]:
    """Parse entries of the form ``NAME: {type: slack, ...}``, or raise ``ConfigurationError``."""
    return _parse_entries(read_yaml(text))


def _parse_entries(document: object) -> dict[str, Configured[Destination]]:
    return parse_entries(document, DRIVERS, "a destination", "{type: slack, urlFile: ...}")
