"""Parsing of driver configuration entries: ``NAME: {type: slack, ...}``."""

import re
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from incident_commander._core.ports import Driver, Options
from incident_commander._facts.kube.manifests.loader import OPTIONS_FILE, DocumentError, load_document
from incident_commander.api.names import DNS_LABEL
from incident_commander.errors import ConfigurationError

_NAME = re.compile(DNS_LABEL)


@dataclass(frozen=True, slots=True)
class Configured[Port]:
    """A driver and its options."""

    driver: Driver[Port]
    options: Options

    def make(self) -> Port:
        """Validate the options and build the adapter. May raise ``ConfigurationError``."""
        self.driver.check(self.options)
        return self.driver.make(self.options)


def read_yaml(text: str) -> Any:
    """Parse YAML with all scalars as strings, or raise ``ConfigurationError``."""
    try:
        return load_document(text, OPTIONS_FILE) or {}
    except DocumentError as error:
        raise ConfigurationError(f"invalid YAML: {error}") from error


def parse_entries[Port](
    config: object, drivers: Mapping[str, Driver[Port]], noun: str, example: str
) -> dict[str, Configured[Port]]:
    """Parse the mapping ``config`` into configured drivers by name, or raise ``ConfigurationError``.

    ``noun`` (such as "a sink") and ``example`` are used in error messages.
    """
    if not isinstance(config, Mapping):
        raise ConfigurationError(f"it must be a map of {noun.partition(' ')[2]}s, for example `on-call: {example}`")
    return {str(name): _parse_entry(str(name), entry, drivers, noun, example) for name, entry in config.items()}


def is_valid_name(name: str) -> bool:
    """Return True if the name is a DNS label."""
    return _NAME.fullmatch(name) is not None


def _parse_entry[Port](
    name: str, entry: object, drivers: Mapping[str, Driver[Port]], noun: str, example: str
) -> Configured[Port]:
    if not is_valid_name(name):
        raise ConfigurationError(
            f"{noun} is called {name[:80]!r}; a name has up to 63 lowercase letters, digits and hyphens"
        )
    if not isinstance(entry, Mapping):
        raise ConfigurationError(f"{name} must be a map with a `type`, for example `{name}: {example}`")
    options = {str(key): value for key, value in entry.items() if value not in ("", None)}
    type_ = options.pop("type", None)
    if not isinstance(type_, str) or type_ not in drivers:
        problem = "has no type" if type_ is None else f"is of type {type_!r}"
        raise ConfigurationError(f"{name} {problem}; valid types: {', '.join(drivers)}")
    driver = drivers[type_]
    if unknown := sorted(options.keys() - driver.settings.keys()):
        raise ConfigurationError(
            f"{name}: {type_} has no setting {', '.join(unknown)}; valid settings: {', '.join(driver.settings)}"
        )
    if nested := sorted(key for key, value in options.items() if not isinstance(value, str)):
        raise ConfigurationError(f"{name}: {', '.join(nested)} must be a string, not a list or a map")
    return Configured(driver, options)
