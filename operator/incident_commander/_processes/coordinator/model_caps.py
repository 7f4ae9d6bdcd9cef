"""A one-time notification that a language model spending limit has been reached."""

import structlog

from incident_commander._core.ports import Clock, Cluster, Telemetry
from incident_commander._reporting.history.events import build_object_event
from incident_commander._reporting.llm.ledger import NAME, CapReached
from incident_commander.api import kinds
from incident_commander.api.names import FIELD_MANAGER_COORDINATOR
from incident_commander.errors import AlreadyExists, ClusterError

REASON = "ModelCostsAtLimit"

_log = structlog.get_logger(__name__)


class SpendingLimitReporter:
    """Reports a reached limit with a metric and an Event on the cost ConfigMap."""

    def __init__(self, cluster: Cluster, clock: Clock, namespace: str, telemetry: Telemetry) -> None:
        self._cluster = cluster
        self._clock = clock
        self._namespace = namespace
        self._telemetry = telemetry

    async def report(self, cap: CapReached) -> None:
        """Report that a language model spending limit was reached, with one warning Event per period.

        The cost ledger records that it has been reported.
        """
        now, period = self._clock.now(), cap.reached.period
        config_map = {"apiVersion": "v1", "kind": "ConfigMap", "namespace": self._namespace, "name": NAME}
        message = (
            f"{cap}. Model requests over the limit are skipped until the next {period}. Incident handling is not "
            "affected"
        )
        key = f"{cap.namespace}/{period}/{period.get_key(now)}"
        body = build_object_event(config_map, REASON, message, key=key, now=now, warning=True)
        try:
            await self._cluster.create(kinds.EVENT, self._namespace, body, field_manager=FIELD_MANAGER_COORDINATOR)
        except AlreadyExists:
            return  # A previous process created the Event but did not update the ledger.
        except ClusterError as error:
            _log.warning("Failed to create the Event for the model spending limit", cap=str(cap), error=str(error))
        self._telemetry.model_capped("Namespace" if cap.namespace else "Cluster", period.value)
