"""Audit wiring for the coordinator, with one queue per sink. Imported only if sinks are configured."""

from collections.abc import AsyncIterator
from urllib.parse import urlencode

from incident_commander._core.ports import AuditEvent, Cluster, StoredEvent
from incident_commander._processes.coordinator.unusable_settings import InvalidSettingsReporter
from incident_commander._processes.notifier.backoff import MAX_MESSAGE_AGE
from incident_commander._processes.notifier.recording import Recorder
from incident_commander._processes.runtime.event_sinks import CONFIG_MAP, build_usable_sinks
from incident_commander._processes.runtime.lease import LeaseHold
from incident_commander._processes.runtime.process import Process
from incident_commander._reporting.audit.pending import WAITING
from incident_commander._reporting.history.events import build_sink_annotations
from incident_commander.api.reasons import Reason
from incident_commander.errors import NotDelivered


def add_recording(process: Process, cluster: Cluster, lease: LeaseHold) -> tuple[str, ...]:
    """Add a recorder for each audit sink and return the sink names.

    A misconfigured sink is treated as unavailable: it is reported, and terminal Incidents are retained for it. Other
    sinks are unaffected.
    """
    sinks, errors = (
        build_usable_sinks(process.settings.audit_sinks_file) if process.settings.audit_sinks_file else ({}, {})
    )
    names = (*sinks, *errors)
    labels = urlencode(process.settings.cluster_labels)
    source = f"incident-commander?{labels}" if labels else "incident-commander"
    for name, sink in (sinks | {name: _MisconfiguredSink(error) for name, error in errors.items()}).items():
        recorder = Recorder(
            name,
            sink,
            cluster=cluster,
            clock=process.clock,
            telemetry=process.telemetry,
            source=source,
            other_sinks=names,
        )
        process.telemetry.records(name, recorder.waiting_seconds)
        process.add(f"audit-{name}", recorder.reconcile, recorder.interest, lease)
    for name, error in errors.items():
        config_map = (process.settings.namespace, CONFIG_MAP)
        unusable = InvalidSettingsReporter(
            cluster,
            process.clock,
            config_map,
            Reason.NOT_RECORDED,
            WAITING.format(name) + error,
            annotations=build_sink_annotations(name, error),
        )
        process.repeat(f"settings-of-audit-{name}", unusable.report, lease)
    return names


class _MisconfiguredSink:
    """An ``EventSink`` that always fails, until the process restarts with a valid configuration."""

    def __init__(self, reason: str) -> None:
        self._error = reason

    async def append(self, event: AuditEvent) -> str:
        """Raise ``NotDelivered`` with the configuration error."""
        raise NotDelivered(self._error, retry_after=MAX_MESSAGE_AGE.total_seconds())

    async def read(self) -> AsyncIterator[StoredEvent]:
        """Raise ``NotDelivered`` with the configuration error."""
        raise NotDelivered(self._error)
        yield
