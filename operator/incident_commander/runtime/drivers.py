"""Products that a file names, each with its type and what it is told: ``NAME: {type: slack, ...}``."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any, Generic, TypeVar

import yaml

from incident_commander.errors import ConfigurationError
from incident_commander.ports import Driver, Options

Port = TypeVar("Port")
_NAME = re.compile(r"[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?")


@dataclass(frozen=True, slots=True)
class Configured(Generic[Port]):
    """A product, and what it was told."""

    driver: Driver[Port]
    options: Options

    def make(self) -> Port:
        """Raises ``ConfigurationError`` for what the product cannot use."""
        self.driver.check(self.options)
        return self.driver.make(self.options)


def read_yaml(text: str) -> Any:
    """A map, or what stands there instead. Raises ``ConfigurationError``."""
    try:
        # Everything is text: a port is "587", and a channel that is called "no" is no lie.
        return yaml.load(text, Loader=yaml.BaseLoader) or {}  # noqa: S506 - makes text, lists and maps, nothing else
    except yaml.YAMLError as error:
        raise ConfigurationError(f"it is no YAML: {' '.join(str(error).split())}") from error


def entries(found: object, drivers: Mapping[str, Driver[Port]], one: str, example: str) -> dict[str, Configured[Port]]:
    """All of them by name; ``one`` is what each is. Raises ``ConfigurationError`` that says where and what."""
    if not isinstance(found, Mapping):
        raise ConfigurationError(f"it must be a map of {one.partition(' ')[2]}s, for example `on-call: {example}`")
    return {str(name): _configured(str(name), entry, drivers, one, example) for name, entry in found.items()}


def is_valid_name(name: str) -> bool:
    """Return True if the name is a DNS label."""
    return _NAME.fullmatch(name) is not None


def _configured(
    name: str, entry: object, drivers: Mapping[str, Driver[Port]], one: str, example: str
) -> Configured[Port]:
    if not is_valid_name(name):
        raise ConfigurationError(
            f"{one} is called {name[:80]!r}; a name has up to 63 small letters, digits and hyphens"
        )
    if not isinstance(entry, Mapping):
        raise ConfigurationError(f"{name} must be a map with a `type`, for example `{name}: {example}`")
    options = {str(key): value for key, value in entry.items() if value not in ("", None)}
    type_ = options.pop("type", None)
    if not isinstance(type_, str) or type_ not in drivers:
        said = "has no type" if type_ is None else f"is of type {type_!r}"
        raise ConfigurationError(f"{name} {said}; there are {', '.join(drivers)}")
    driver = drivers[type_]
    if unknown := sorted(options.keys() - driver.settings.keys()):
        raise ConfigurationError(
            f"{name}: {type_} knows no {', '.join(unknown)}; it knows {', '.join(driver.settings)}"
        )
    if nested := sorted(key for key, value in options.items() if not isinstance(value, str)):
        raise ConfigurationError(f"{name}: {', '.join(nested)} must be text, and is a list or a map")
    return Configured(driver, options)
