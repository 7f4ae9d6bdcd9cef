"""Read a timeline with a user's own credentials."""

from collections.abc import Awaitable, Callable, Mapping, Sequence
from contextlib import suppress
from datetime import datetime
from typing import NamedTuple

from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey

from incident_commander._core.ports import Clock, Cluster, Version
from incident_commander._facts.changes.edited import list_edits
from incident_commander._facts.changes.edits import EditReader
from incident_commander._facts.changes.timeline import WINDOW
from incident_commander._facts.kube import fields
from incident_commander._fixes.journal.memory import Memory
from incident_commander._fixes.journal.store import Part, get_key
from incident_commander._fixes.journal.watched import WRITERS
from incident_commander._reporting.change_queries.encryption import decrypt
from incident_commander._reporting.change_queries.gather import read_namespace
from incident_commander.api.change_query import CHANGE_QUERY, JournalResponse
from incident_commander.api.kinds import CLUSTER_ROLE, CLUSTER_ROLE_BINDING, SELF_SUBJECT_REVIEW
from incident_commander.api.meta import format_time
from incident_commander.api.role import Role
from incident_commander.errors import Conflict, Forbidden, NotFound, Unavailable

VIEWER_ROLE = "incident-changes-viewer"
_POLL_SECONDS = (0.3,) * 6 + (1.0,) * 8
_Sleep = Callable[[float], Awaitable[None]]


class Timeline(NamedTuple):
    """The versions that a user may see, newest first."""

    versions: Sequence[Version]
    notes: Sequence[str]
    journal: Memory
    """Confirms an object's versions."""


class _Responses(Memory):
    """The two journals, as far as their agents disclosed them."""

    parts: Mapping[Role, Part]

    async def _read(self, writer: Role) -> list[Part]:
        return [self.parts[writer]] if writer in self.parts else []


class UserHistory(Memory):
    """The journals or, for a user without access to them, the responses to one query about a namespace."""

    def __init__(self, cluster: Cluster, clock: Clock, operator_namespace: str, namespace: str) -> None:
        super().__init__(cluster, clock.now, operator_namespace)
        self._clock, self._subject = clock, namespace
        self._responses: Mapping[Role, Part] | None = None

    async def _read(self, writer: Role) -> list[Part]:
        if self._responses is None:
            try:
                return await super()._read(writer)
            except Forbidden as refusal:
                try:
                    since = self._now() - WINDOW
                    self._responses = await _query(self._cluster, self._subject, since, self._clock.sleep)
                except Forbidden, NotFound:
                    raise refusal from None
        return [self._responses[writer]] if writer in self._responses else []


async def read_timeline(
    journal: Memory,
    cluster: Cluster,
    now: Callable[[], datetime],
    namespace: str | None,
    since: datetime,
    *,
    sleep: _Sleep,
    all_rbac: bool = True,
) -> Timeline:
    """Read the timeline of a namespace, or of all. Raises ``ClusterError``.

    Only a user without access to the journals themselves creates a query.
    """
    if namespace is None:
        return Timeline(await journal.since(None, since), await journal.findings(since), journal)
    responses = _Responses(cluster, now, namespace)
    try:
        evidence = await read_namespace(journal, cluster, namespace, since, now())
        timeline = Timeline(evidence.versions, await journal.findings(since), journal)
        return timeline if all_rbac else _omit_unrelated_rbac(timeline, EditReader(evidence, since), since)
    except Forbidden as refusal:
        try:
            responses.parts = await _query(cluster, namespace, since, sleep)
        except NotFound:  # The operator predates ChangeQueries.
            raise refusal from None
    silent = [
        f"{w.value}: the agent did not respond, so changes cannot be confirmed"
        for w in WRITERS
        if w not in responses.parts
    ]
    notes = [
        *(silent or await responses.findings(since)),
        "kinds that you may not list are omitted or shown without content",
    ]
    return Timeline(await responses.since(None, since), notes, responses)


def _omit_unrelated_rbac(timeline: Timeline, reader: EditReader, since: datetime) -> Timeline:
    """Replace the changes to cluster-wide RBAC that applies to none of the namespace's workloads with a note."""
    rbac = [version for version in timeline.versions if version.kind in (CLUSTER_ROLE, CLUSTER_ROLE_BINDING)]
    changed, related = (
        {get_key(e.version) for e in edits} for edits in (list_edits(rbac, since), reader.list_recorded())
    )
    if not (omitted := changed - related):
        return timeline
    note = "changes to cluster-wide RBAC that no workload here uses are omitted; -A shows them"
    versions = [version for version in timeline.versions if get_key(version) not in omitted]
    return Timeline(versions, [*timeline.notes, note], timeline.journal)


async def _query(cluster: Cluster, namespace: str, since: datetime, sleep: _Sleep) -> dict[Role, Part]:
    """Create a query, and return the responses that arrive in time."""
    key = X25519PrivateKey.generate()
    review = await cluster.create(SELF_SUBJECT_REVIEW, None, SELF_SUBJECT_REVIEW.body())
    spec = {
        "requester": fields.mapping(review, "status", "userInfo"),
        "since": format_time(since),
        "publicKey": key.public_key().public_bytes_raw().hex(),
    }
    created = await cluster.create(
        CHANGE_QUERY, namespace, CHANGE_QUERY.body(metadata={"generateName": "query-"}, spec=spec)
    )
    parts: dict[Role, Part] = {}
    for seconds in _POLL_SECONDS:
        await sleep(seconds)
        query = await cluster.get(CHANGE_QUERY, namespace, fields.name(created))
        if query["metadata"]["uid"] != created["metadata"]["uid"]:
            raise Conflict(f"ChangeQuery {namespace}/{fields.name(created)} was replaced by another client")
        for writer in WRITERS:
            with suppress(ValueError):
                response = JournalResponse.model_validate(fields.mapping(query, "status", writer.value))
                parts[writer] = Part({"0": decrypt(response.versions, key)}, response.until, response.complete_since)
        if len(parts) == len(WRITERS):
            break
    if not parts:
        raise Unavailable("the detection and verification agents did not respond; check that they are running")
    return parts
