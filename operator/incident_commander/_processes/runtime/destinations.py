"""Notification destinations from ``NOTIFY_DESTINATIONS_FILE``."""

from collections.abc import Mapping

from incident_commander._adapters.destinations import DRIVERS
from incident_commander._adapters.text_files import read_text_file
from incident_commander._core.ports import Destination
from incident_commander._processes.runtime.drivers import Configured, parse_entries, read_yaml
from incident_commander.errors import ConfigurationError
from incident_commander.settings import PREFIX, Settings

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
