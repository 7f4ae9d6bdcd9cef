"""Secrets and ConfigMaps that changed after a container read them into its environment at startup."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.symptoms.config_edits import find_stale_config
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.authors import last_edit
from incident_commander._facts.kube.mounts import iter_env_references, read_by
from incident_commander._facts.kube.ownership import list_claims
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import reference
from incident_commander.api import kinds
from incident_commander.api.statement import Citation


@dataclass(frozen=True, slots=True)
class Rotated:
    """A changed Secret or ConfigMap (``name`` is ``Kind NAME``), with evidence and a remedy."""

    name: str
    evidence: tuple[Citation, ...]
    remedy: str


def find_rotation(case: Case, workload: Workload, refused: Sequence[str]) -> Rotated | None:
    """Return the latest change to a running container's environment sources since the container started.

    ``refused`` holds the references of the logs with login errors. A pod that started after the change already has the
    new value.
    """
    rotations: list[tuple[datetime, Rotated]] = []
    for pod in (pod for pod in workload.active_pods if any(reference(pod) in ref for ref in refused)):
        for container in pods.containers(pod):
            started = fields.moment(container.status, "state", "running", "startedAt")
            for use in iter_env_references(container.spec):
                source = case.find(use.kind, fields.namespace(pod), use.name)
                edit = last_edit(source)
                if source is not None and edit is not None and started is not None and edit.at > started:
                    start_citation = citing.cite_object(pod, f"{container.path}.state.running.startedAt")
                    name = f"{use.kind.kind} {use.name}"
                    evidence = citing.cite_object(source, edit.path), start_citation
                    rotations.append((edit.at, Rotated(name, evidence, _advise_restart(workload, name))))
    return max(rotations, key=lambda pair: pair[0], default=(None, None))[1]


def infer_rotation(case: Case, workload: Workload, store: Workload) -> Rotated | None:
    """Infer the rotation of an uncollected Secret that the client read at startup and the server read later.

    The server either started later or mounts the Secret as a file, which the kubelet keeps up to date.
    """
    client_starts, server_starts = _list_start_times(workload), _list_start_times(store)
    if not client_starts or not server_starts:
        return None
    client_sources, server_sources = (
        read_by(fields.mapping(reader.active_pods[0], "spec")) for reader in (workload, store)
    )
    for (kind, name), at_start in client_sources.items():
        uncollected = kind == kinds.SECRET and case.find(kind, workload.namespace, name) is None
        reloaded = (kind, name) in server_sources and (
            max(client_starts) < min(server_starts) or not server_sources[kind, name]
        )
        if uncollected and at_start and reloaded and store.namespace == workload.namespace:
            evidence = tuple(
                citing.cite_object(reader.active_pods[0], "status.startTime") for reader in (workload, store)
            )
            return Rotated(f"Secret {name}", evidence, _advise_restart(workload, f"Secret {name}"))
    return None


def _list_start_times(workload: Workload) -> list[datetime]:
    running = (container.status for pod in workload.active_pods for container in pods.containers(pod))
    return [at for status in running if (at := fields.moment(status, "state", "running", "startedAt")) is not None]


def _advise_restart(workload: Workload, source: str) -> str:
    """Return the remedy that restarts the workload to reload the source."""
    restart = f"kubectl rollout restart {workload.short_ref} -n {workload.namespace}"
    return Remedy(f"Restart {workload.short_ref} to reload {source}: `{restart}`", target=workload.short_ref)


@dataclass(frozen=True, slots=True)
class StaleServerCredentials:
    """Changed credentials that a database or pooler has not loaded.

    ``persisted`` means its volume has the old password.
    """

    description: str
    remedy: str
    persisted: bool


_OLD_VOLUME_SUMMARY = "the volume of {} was already initialised and still has its original password"
_ALTER_USER_REMEDY = (
    "Apply the Secret's password in {} too (ALTER USER ... PASSWORD): the database reads the Secret only when it "
    "initialises an empty volume."
)


def find_stale_server_credentials(case: Case, store: Workload) -> StaleServerCredentials | None:
    """Detect a server that still uses old credentials. Database images create users only on an empty volume."""
    source = find_stale_config(store)
    if not source:
        skipped = any(
            any(indexed_log.iter_containing(("skipping initialization",))) for indexed_log in case.listen_to(store)
        )
        return (
            StaleServerCredentials(
                _OLD_VOLUME_SUMMARY.format(store.short_ref),
                Remedy(_ALTER_USER_REMEDY.format(store.short_ref), target=store.short_ref),
                persisted=True,
            )
            if skipped
            else None
        )
    summary = f"{source} was changed after {store.short_ref} had read it"
    if any(list_claims(pod) for pod in store.active_pods):
        remedy = Remedy(
            f"Set the new password in {store.short_ref} as well (ALTER USER): it reads {source} only when it "
            "initialises "
            "an empty volume.",
            target=store.short_ref,
        )
        return StaleServerCredentials(summary, remedy, persisted=True)
    return StaleServerCredentials(summary, _advise_restart(store, source), persisted=False)
