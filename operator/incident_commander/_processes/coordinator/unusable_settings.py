"""Daily reports of an optional feature that is disabled by invalid settings."""

import contextlib

import structlog

from incident_commander._core.ports import Clock, Cluster
from incident_commander._reporting.history.events import build_object_event
from incident_commander.api import kinds
from incident_commander.api.names import FIELD_MANAGER_COORDINATOR
from incident_commander.errors import AlreadyExists

_REPORT_INTERVAL_SECONDS = 86400.0

_log = structlog.get_logger(__name__)


class InvalidSettingsReporter:
    """Logs a configuration error immediately, and emits a daily Event on the settings ConfigMap."""

    def __init__(
        self,
        cluster: Cluster,
        clock: Clock,
        config_map: tuple[str, str],
        reason: str,
        message: str,
        *,
        annotations: dict[str, str] | None = None,
    ) -> None:
        """Log the error. ``config_map`` is (namespace, name); ``message`` names the disabled feature and the cause."""
        self._cluster = cluster
        self._clock = clock
        self._namespace, self._name = config_map
        self._reason = reason
        self._message = message
        self._annotations = annotations
        _log.error("Invalid settings; continuing without the feature", config_map=self._name, why=message)

    async def report(self) -> float:
        """Emit the daily warning Event about invalid settings, and return the seconds until the next one.

        Raises ``ClusterError``.
        """
        now = self._clock.now()
        config_map = {"apiVersion": "v1", "kind": "ConfigMap", "namespace": self._namespace, "name": self._name}
        key = f"{now:%Y-%m-%d}/{self._message}"
        body = build_object_event(config_map, self._reason, self._message, key=key, now=now, warning=True)
        if self._annotations:
            body["metadata"]["annotations"] = self._annotations
        with contextlib.suppress(AlreadyExists):  # Created before a restart.
            await self._cluster.create(kinds.EVENT, self._namespace, body, field_manager=FIELD_MANAGER_COORDINATOR)
        return _REPORT_INTERVAL_SECONDS
