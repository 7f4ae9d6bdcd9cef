"""Audit sinks from ``AUDIT_SINKS_FILE``."""

from collections.abc import Callable, Mapping
from pathlib import Path

from incident_commander._adapters.event_sinks import DRIVERS
from incident_commander._adapters.text_files import read_text_file
from incident_commander._core.ports import EventSink
from incident_commander._processes.runtime.drivers import Configured, parse_entries, read_yaml
from incident_commander.errors import ConfigurationError
from incident_commander.settings import PREFIX

CONFIG_MAP, FILE = "audit-sinks", "sinks.yaml"
"""The chart's ConfigMap and key for the file."""
MAX_SINKS = 4
"""The maximum length of ``Incident.status.recorded``."""


_EXAMPLE = "{type: file, path: /var/lib/incident-commander/events.jsonl}"


def load_sinks(file: Path | None) -> dict[str, Configured[EventSink]]:
    """Return all sinks by name. Raises ``ConfigurationError`` if any is invalid."""
    return _read_sinks_file(file, parse_sinks) if file is not None else {}


def build_usable_sinks(file: Path) -> tuple[dict[str, EventSink], dict[str, str]]:
    """Return the usable sinks and the others' errors, by name. A file-level error has the key ``CONFIG_MAP``."""
    sinks = dict[str, EventSink]()
    try:
        valid, errors = _read_sinks_file(file, parse_each_sink)
    except ConfigurationError as error:
        return sinks, {CONFIG_MAP: str(error)}
    for name, entry in valid.items():
        try:
            sinks[name] = entry.make()
        except ConfigurationError as error:
            errors[name] = str(error)
    return sinks, errors


def parse_sinks(text: str) -> dict[str, Configured[EventSink]]:
    """Parse entries of the form ``NAME: {type: postgresql, ...}``, or raise ``ConfigurationError``."""
    return _parse_entries(read_yaml(text))


def parse_each_sink(text: str) -> tuple[dict[str, Configured[EventSink]], dict[str, str]]:
    """Return the valid entries and the others' errors. Raises ``ConfigurationError`` for a file-level error."""
    document, valid, errors = read_yaml(text), dict[str, Configured[EventSink]](), dict[str, str]()
    if not isinstance(document, Mapping) or len(document) > MAX_SINKS:
        _parse_entries(document)
    for name, entry in document.items():
        try:
            valid |= _parse_entries({name: entry})
        except ConfigurationError as error:
            errors[name] = str(error)
    return valid, errors


def _parse_entries(document: object) -> dict[str, Configured[EventSink]]:
    sinks = parse_entries(document, DRIVERS, "a sink", _EXAMPLE)
    if len(sinks) > MAX_SINKS:
        raise ConfigurationError(f"there are {len(sinks)} audit sinks; at most {MAX_SINKS} are supported")
    return sinks


def _read_sinks_file[Found](file: Path, read: Callable[[str], Found]) -> Found:
    """Parse the audit sinks file with ``read``, adding the setting and path to any ``ConfigurationError``."""
    try:
        return read(read_text_file(file))
    except OSError as error:
        raise ConfigurationError(f"{PREFIX}AUDIT_SINKS_FILE: {file} cannot be read: {error}") from error
    except ConfigurationError as error:
        raise ConfigurationError(f"{PREFIX}AUDIT_SINKS_FILE: {file}: {error}") from error
