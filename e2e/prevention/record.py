"""The observations of one case, and how they are read from pods and Incidents.

Times are Unix seconds.
"""

from collections.abc import Iterator
from dataclasses import dataclass, field
from datetime import datetime

from e2e.harness.api import Json
from incident_commander._processes.notifier.policies import build_default_policy
from incident_commander._processes.notifier.schedule import Rules
from incident_commander.api.incident import Incident


@dataclass
class Prediction:
    """A predicted Incident with its first forecast, which counts ``seconds_left`` from ``forecast_at``."""

    created_at: float
    resource: str
    forecast_at: float | None = None
    seconds_left: float | None = None


@dataclass
class Record:
    """One case's run. The second generation is scored from ``rolled_out_at`` to ``ended_at``."""

    namespace: str = ""
    started_at: float = 0
    """When next.sh began."""
    rolled_out_at: float = 0
    ended_at: float = 0
    requests: int = 0
    failed_requests: list[tuple[float, str]] = field(default_factory=list)
    crashes: dict[str, float] = field(default_factory=dict)
    writes: list[tuple[float, str]] = field(default_factory=list)
    """The operator's writes to the namespace, from the audit log."""
    predictions: dict[str, Prediction] = field(default_factory=dict)
    offers: dict[str, str] = field(default_factory=dict)
    """The actions of each plan that awaited approval, by digest."""
    approvals: dict[str, str] = field(default_factory=dict)
    """The error of the last attempt to approve each plan, or an empty string."""
    actions: dict[str, str] = field(default_factory=dict)
    """The actions of each attempt that was applied."""
    pages: dict[str, str] = field(default_factory=dict)
    """The first reason for which each Incident needed a person, if the default route receives that Incident."""
    names_release: bool = False
    error: str = ""

    def add_incident(self, incident: Json) -> None:
        """Take note of one version of an Incident."""
        status = incident.get("status", {})
        if incident["spec"].get("predicted"):
            self._add_prediction(incident)
        if digest := find_offer(incident):
            self.offers[digest] = _join_actions(status["plan"]["steps"])
        if (attention := status.get("attention", {})).get("state") == "Needed" and _is_routed(incident):
            self.pages.setdefault(incident["metadata"]["name"], attention["reason"])
        for attempt in status.get("execution", {}).get("attempts", []):
            if applied := [step for step in attempt.get("steps", []) if step["outcome"] == "Applied"]:
                self.actions[f"{incident['metadata']['name']}/{attempt['id']}"] = _join_actions(applied)
        self.names_release |= any("growingRelease" in entry.get("facts", {}) for entry in status.get("hypotheses", []))

    def _add_prediction(self, incident: Json) -> None:
        metadata, resource = incident["metadata"], incident["spec"].get("prediction", {}).get("resource", "")
        created = Prediction(_parse(metadata["creationTimestamp"]), resource)
        prediction = self.predictions.setdefault(metadata["name"], created)
        forecast = incident.get("status", {}).get("forecast", {})
        if prediction.forecast_at is None and {"at", "exhaustionSeconds"} <= forecast.keys():
            prediction.forecast_at, prediction.seconds_left = _parse(forecast["at"]), forecast["exhaustionSeconds"]

    def add_pod(self, pod: Json) -> None:
        """Take note of the pod's crashes and eviction."""
        self.crashes.update(_list_crashes(pod))


def find_offer(incident: Json) -> str:
    """Return the digest of the plan that awaits approval, or an empty string."""
    status = incident.get("status", {})
    return str(status.get("plan", {}).get("digest", "")) if status.get("phase") == "AwaitingApproval" else ""


def _is_routed(incident: Json) -> bool:
    """Return True unless only a NotificationPolicy that asks for predictions would receive the Incident."""
    return bool(Rules((), build_default_policy(["pager"])).select_policies(Incident.model_validate(incident)))


def _list_crashes(pod: Json) -> Iterator[tuple[str, float]]:
    """Yield a description and the time of each exit, except that of a deleted pod or a completed Job."""
    name, status = pod["metadata"]["name"], pod["status"]
    is_deleted = "deletionTimestamp" in pod["metadata"]
    for container in (*status.get("initContainerStatuses", []), *status.get("containerStatuses", [])):
        exits = [container.get("lastState", {}).get("terminated", {})]
        current = container.get("state", {}).get("terminated", {})
        if current.get("exitCode") and not is_deleted:
            exits.append(current)
        for ended in exits:
            if finished := ended.get("finishedAt"):
                yield f"{name}/{container['name']} {ended.get('reason', 'exited')} at {finished}", _parse(finished)
    for condition in status.get("conditions", []):
        if condition.get("reason") == "TerminationByKubelet":
            yield f"{name} was evicted", _parse(condition["lastTransitionTime"])


def _join_actions(steps: list[Json]) -> str:
    return "+".join(step["action"] for step in steps)


def _parse(timestamp: str) -> float:
    return datetime.fromisoformat(timestamp).timestamp()
