"""Parsing of ``LOG_STORE_FILE``."""

import structlog

from incident_commander._adapters.text_files import read_text_file
from incident_commander._core.ports.log_store import LogStore
from incident_commander._processes.runtime.drivers import parse_entries, read_yaml
from incident_commander.errors import ConfigurationError
from incident_commander.settings import PREFIX, Settings
lazy from incident_commander._adapters.logs import DRIVERS


def load_log_store(settings: Settings) -> LogStore | None:
    """Return the configured log store, if any. Raises ``ConfigurationError``."""
    if (file := settings.log_store_file) is None:
        return None
    try:
        return parse_log_store(read_text_file(file))
    except (OSError, ConfigurationError) as error:
        raise ConfigurationError(f"{PREFIX}LOG_STORE_FILE: {file}: {error}") from error


def load_optional_log_store(settings: Settings) -> LogStore | None:
    """Return the log store for an agent, which must keep running if its settings are invalid."""
    try:
        return load_log_store(settings)
    except ConfigurationError as error:
        structlog.get_logger(__name__).error("Diagnosing without the log store", problem=str(error))
        return None


def parse_log_store(text: str) -> LogStore:
    """Return the store that a YAML document describes. Raises ``ConfigurationError``."""
    return parse_entries({"store": read_yaml(text)}, DRIVERS, "a log store", "{type: loki, url: ...}")["store"].make()
