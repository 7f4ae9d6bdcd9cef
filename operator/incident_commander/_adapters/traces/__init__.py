"""Trace store clients."""

from incident_commander._adapters.traces.jaeger import JaegerTraces
from incident_commander._adapters.traces.tempo import TempoTraces
from incident_commander.errors import ConfigurationError
from incident_commander.settings import PREFIX, Settings


def build_traces(settings: Settings) -> JaegerTraces | TempoTraces | None:
    """Return a client for the configured trace store, or None. Raises ``ConfigurationError``."""
    if settings.jaeger_url and settings.tempo_url:
        raise ConfigurationError(f"{PREFIX}JAEGER_URL and {PREFIX}TEMPO_URL are both set; set one of them")
    if settings.jaeger_url:
        return JaegerTraces(settings.jaeger_url, settings)
    return TempoTraces(settings.tempo_url, settings) if settings.tempo_url else None
