"""Secrets and ConfigMaps changed after a container had read them: an environment is read at the start alone."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.symptoms.config_edits import outdated
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields, pods
from incident_commander.evidence.authors import last_edit
from incident_commander.evidence.evidence import reference
from incident_commander.evidence.mounts import of_environment, read_by
from incident_commander.evidence.owners import claims_of


@dataclass(frozen=True, slots=True)
class Rotated:
    """What was changed, as ``Kind NAME``, and where that stands."""

    name: str
    evidence: tuple[Citation, ...]
    remedy: str


def rotated(case: Case, workload: Workload, refused: Sequence[str]) -> Rotated | None:
    """The latest change of what the environment of a running container is made of, since that container started.

    ``refused``: references of who says so. A pod that has started since then and says so too has read the new one.
    """
    found: list[tuple[datetime, Rotated]] = []
    for pod in (pod for pod in workload.living if any(reference(pod) in ref for ref in refused)):
        for container in pods.containers(pod):
            started = fields.moment(container.status, "state", "running", "startedAt")
            for use in of_environment(container.spec):
                source = case.find(use.kind, fields.namespace(pod), use.name)
                edit = last_edit(source)
                if source is not None and edit is not None and started is not None and edit.at > started:
                    read = citing.of_object(pod, f"{container.path}.state.running.startedAt")
                    name = f"{use.kind.kind} {use.name}"
                    evidence = citing.of_object(source, edit.path), read
                    found.append((edit.at, Rotated(name, evidence, _restart(workload, name))))
    return max(found, key=lambda pair: pair[0], default=(None, None))[1]


def read_anew(case: Case, workload: Workload, store: Workload) -> Rotated | None:
    """Where Secrets cannot be looked at: one that both read, the client at its start, the store since.

    The store has started later, or has it as a file, which the kubelet keeps up to date.
    """
    own, its = _starts(workload), _starts(store)
    if not own or not its:
        return None
    mine, theirs = (read_by(fields.mapping(one.living[0], "spec")) for one in (workload, store))
    for (kind, name), at_start in mine.items():
        unseen = kind == kinds.SECRET and case.find(kind, workload.namespace, name) is None
        anew = (kind, name) in theirs and (max(own) < min(its) or not theirs[kind, name])
        if unseen and at_start and anew and store.namespace == workload.namespace:
            evidence = tuple(citing.of_object(one.living[0], "status.startTime") for one in (workload, store))
            return Rotated(f"Secret {name}", evidence, _restart(workload, f"Secret {name}"))
    return None


def _starts(workload: Workload) -> list[datetime]:
    running = (container.status for pod in workload.living for container in pods.containers(pod))
    return [at for status in running if (at := fields.moment(status, "state", "running", "startedAt")) is not None]


def _restart(workload: Workload, source: str) -> str:
    """So that it is read again."""
    restart = f"kubectl rollout restart {workload.short} -n {workload.namespace}"
    return Remedy(f"Restart {workload.short}, so it reads {source} again: {restart}", target=workload.short)


@dataclass(frozen=True, slots=True)
class Unread:
    """What a store, or a pooler before one, has not read since it was changed. ``kept``: its data has the old one."""

    words: str
    remedy: str
    kept: bool


_OLD_VOLUME = "the volume of {} was set up before, and keeps the password that it was given first"
_ALTER = (
    "Set the password of the Secret in {} too (ALTER USER ... PASSWORD): it reads the Secret for an empty volume alone."
)


def unread(case: Case, store: Workload) -> Unread | None:
    """Images make the users of a database from a Secret when its volume is empty, and never again."""
    source = outdated(store)
    if not source:
        skipped = any(any(listened.holding(("skipping initialization",))) for listened in case.listen_to(store))
        return (
            Unread(_OLD_VOLUME.format(store.short), Remedy(_ALTER.format(store.short), target=store.short), kept=True)
            if skipped
            else None
        )
    words = f"{source} was changed after {store.short} had read it"
    if any(claims_of(pod) for pod in store.living):
        remedy = Remedy(
            f"Set the new password in {store.short} as well (ALTER USER): it reads {source} for an empty volume alone.",
            target=store.short,
        )
        return Unread(words, remedy, kept=True)
    return Unread(words, _restart(store, source), kept=False)
