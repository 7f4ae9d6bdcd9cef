"""Preview, submit, follow and withdraw a proposed fix. ``cluster`` must authenticate as the fix's author.

Every function raises ``DecisionRefused`` or ``ClusterError``.
"""

import asyncio
import hashlib
import json
import zlib
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from datetime import datetime, timedelta
from typing import NamedTuple

from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey

from incident_commander._core.ports import Clock, Cluster, Object, PatchType
from incident_commander._facts.kube import fields
from incident_commander._fixes.planning.tried import is_unjudged
from incident_commander._processes.user_requests.errors import DecisionRefused, PermissionMissing
from incident_commander._processes.user_requests.fix_proposals.screening import screen_fix
from incident_commander._reporting.change_queries.encryption import decrypt
from incident_commander.api import kinds
from incident_commander.api.fix_proposal import FIX_PROPOSAL, UNDO_REFUSED, FixProposal, FixProposalSpec, FixVerdict
from incident_commander.api.fix_proposal.preview import PREVIEW_UNAVAILABLE, FixPreview
from incident_commander.api.meta import ObjectMeta
from incident_commander.api.names import GROUP
from incident_commander.errors import AlreadyExists, Conflict, Forbidden, NotFound, Throttled, Unavailable

PROPOSER_ROLE = "incident-proposer"
APPLIED_VERDICTS = (FixVerdict.REMEDIATED, FixVerdict.NO_HARM, FixVerdict.UNVERIFIED)
RETRY_WINDOW = timedelta(minutes=5)
"""For this long after its verdict, submitting the same fix is taken for a retry."""
_CONTENT_LABEL = f"{GROUP}/fix-content"
_MAX_NAME_ATTEMPTS = 16
_PREVIEW_POLL_SECONDS = (0.125,) * 24 + (0.5,) * 94
"""The sum stays below the 60 s after which many proxies and MCP clients abandon a call."""
_MAX_PREVIEW_RETRIES = 2
_POLL_SECONDS = 1.0
_ENABLE = "check that the chart is installed with the preset approve or auto"


class FixProposalsUnavailable(DecisionRefused):
    """The operator does not handle FixProposals."""


class Submission(NamedTuple):
    """A stored FixProposal. ``is_new`` is False if an earlier submission created it."""

    proposal: FixProposal
    is_new: bool


class RealTimeClock:
    """A ``Clock`` that sleeps in real time, and takes the date from a front end."""

    def __init__(self, now: Callable[[], datetime]) -> None:
        self._now = now

    def now(self) -> datetime:
        """See ``Clock``."""
        return self._now()

    async def sleep(self, seconds: float) -> None:
        """See ``Clock``."""
        await asyncio.sleep(seconds)


def is_settled(proposal: FixProposal) -> bool:
    """Return True if the fix has a verdict, and no withdrawal of it awaits the operator."""
    status = proposal.status
    if proposal.spec.withdrawn and status.verdict in APPLIED_VERDICTS:
        return status.reason == UNDO_REFUSED
    return status.verdict is not None


async def preview_fix(cluster: Cluster, namespace: str, spec: FixProposalSpec, *, clock: Clock) -> FixPreview:
    """Return the operator's treatment of a fix, without changing its targets. Failed reads are retried."""
    key = X25519PrivateKey.generate()
    spec = await screen_fix(cluster, namespace, spec)
    request = spec.model_copy(update={"preview_key": key.public_key().public_bytes_raw().hex()})
    created = await _create(cluster, namespace, {"generateName": "preview-"}, request)
    deadline = clock.now() + timedelta(seconds=sum(_PREVIEW_POLL_SECONDS))
    failed: list[FixPreview] = []
    for seconds in _PREVIEW_POLL_SECONDS:
        await clock.sleep(seconds)
        with suppress(Unavailable, Throttled):
            if response := (await _refresh(cluster, created)).status.preview:
                preview = _decode_preview(response, key)
                reasons = {refusal.reason for refusal in preview.refusals}
                if PREVIEW_UNAVAILABLE not in reasons or len(failed) == _MAX_PREVIEW_RETRIES:
                    return preview
                failed.append(preview)
                await clock.sleep(_POLL_SECONDS)
                created = await _create(cluster, namespace, {"generateName": "preview-"}, request)
        if clock.now() > deadline:  # Slow polls must not outlast the preview.
            break
    if failed:
        return failed[-1]
    message = f"the operator did not respond to the preview within {sum(_PREVIEW_POLL_SECONDS):.0f} s"
    advice = f"try again; if that fails too, {_ENABLE}, and that the verification agent is running"
    raise FixProposalsUnavailable(message, advice, "")


def _decode_preview(response: str, key: X25519PrivateKey) -> FixPreview:
    try:
        return FixPreview.model_validate_json(zlib.decompress(decrypt(response, key)))
    except ValueError, zlib.error:
        advice = "use the client version that matches the operator"
        raise FixProposalsUnavailable("the preview cannot be decoded", advice, "") from None


async def submit_fix(
    cluster: Cluster, namespace: str, spec: FixProposalSpec, *, clock: Clock, after: str | None = None
) -> Submission:
    """Store a fix once, however often it is submitted.

    ``after`` names a finished FixProposal with the same content, and requests one new attempt.
    """
    spec = await screen_fix(cluster, namespace, spec)
    number, latest = await _find_latest(cluster, namespace, spec)
    if latest and await _is_retry(cluster, latest, clock.now(), after):
        return Submission(latest, False)
    content = _hash_content(spec)
    # Concurrent submissions choose the same name, and the API server lets one of them win.
    for offset in range(1, _MAX_NAME_ATTEMPTS + 1):
        name = f"fix-{content}-{number + offset}"
        try:
            metadata = {"name": name, "labels": {_CONTENT_LABEL: content}}
            return Submission(await _create(cluster, namespace, metadata, spec), True)
        except AlreadyExists:
            if _hash_content((stored := await read_fix(cluster, namespace, name)).spec) == content:
                return Submission(stored, False)
    raise Conflict(f"other FixProposals in {namespace} use the names fix-{content}-*")


async def find_submitted_fix(
    cluster: Cluster, namespace: str, spec: FixProposalSpec, now: datetime
) -> FixProposal | None:
    """Return the FixProposal that ``submit_fix`` would return instead of creating one."""
    _, latest = await _find_latest(cluster, namespace, spec)
    return latest if latest and await _is_retry(cluster, latest, now, None) else None


async def list_recent_fixes(cluster: Cluster, namespace: str, author: str, now: datetime) -> list[FixProposal]:
    """Return the author's fixes that a repeated submission would follow."""
    with _explain_errors(namespace):
        labelled = await cluster.list(FIX_PROPOSAL, namespace, labels=_CONTENT_LABEL)
    own = [FixProposal.model_validate(fix) for fix in labelled if fields.text(fix, "spec", "author") == author]
    return [fix for fix in own if await _is_retry(cluster, fix, now, None)]


async def read_fix(cluster: Cluster, namespace: str, name: str) -> FixProposal:
    """Read a FixProposal."""
    with _explain_errors(namespace):
        return FixProposal.model_validate(await cluster.get(FIX_PROPOSAL, namespace, name))


async def wait_for_fix(
    cluster: Cluster,
    namespace: str,
    name: str,
    *,
    clock: Clock,
    timeout_seconds: float,
    on_progress: Callable[[FixProposal], None] = lambda _: None,
    until: Callable[[FixProposal], bool] = is_settled,
) -> FixProposal:
    """Return a FixProposal once ``until`` holds, or as it is at the timeout. Outlasts API server outages."""
    started = clock.now()
    proposal = await read_fix(cluster, namespace, name)
    while not until(proposal) and (clock.now() - started).total_seconds() < timeout_seconds:
        on_progress(proposal)
        await clock.sleep(_POLL_SECONDS)
        with suppress(Unavailable, Throttled):
            proposal = await _refresh(cluster, proposal)
    return proposal


async def withdraw_fix(cluster: Cluster, namespace: str, name: str, *, author: str) -> FixProposal:
    """Cancel the author's fix, or request its undo if it was applied."""
    proposal = await read_fix(cluster, namespace, name)
    if proposal.spec.author != author:
        message = f"only its author, {proposal.spec.author}, can withdraw FixProposal {namespace}/{name}"
        raise PermissionMissing(message, "an approver can run `kubectl incident reject` or `kubectl incident undo`", "")
    body = {"metadata": {"uid": proposal.metadata.uid}, "spec": {"withdrawn": True}}
    with _explain_errors(namespace):
        stored = await cluster.patch(FIX_PROPOSAL, namespace, name, body, patch_type=PatchType.MERGE)
    return FixProposal.model_validate(stored)


def _hash_content(spec: FixProposalSpec) -> str:
    """Identify a fix and its author. A reworded reason does not make another fix."""
    content = spec.model_dump(mode="json", exclude={"reason", "submitted_by", "withdrawn"}, exclude_defaults=True)
    return hashlib.sha256(json.dumps(content, sort_keys=True).encode()).hexdigest()[:16]


async def _find_latest(cluster: Cluster, namespace: str, spec: FixProposalSpec) -> tuple[int, FixProposal | None]:
    """Return the latest attempt at a fix, with its number. Any proposer can set the label, so compare the content."""
    content = _hash_content(spec)
    with _explain_errors(namespace):
        labelled = await cluster.list(FIX_PROPOSAL, namespace, labels=f"{_CONTENT_LABEL}={content}")
    attempts = {
        int(number): proposal
        for proposal in map(FixProposal.model_validate, labelled)
        if (number := proposal.metadata.name.rpartition("-")[2]).isdecimal() and _hash_content(proposal.spec) == content
    }
    latest = max(attempts, default=0)
    return latest, attempts.get(latest)


async def _is_retry(cluster: Cluster, earlier: FixProposal, now: datetime, after: str | None) -> bool:
    """Return False if the same fix is a new attempt: on request, after a timeout or a while, or in a new Incident."""
    if not is_settled(earlier):
        return True
    finished_at = earlier.status.finished_at or now
    if after == earlier.metadata.name or is_unjudged(earlier.status) or now - finished_at > RETRY_WINDOW:
        return False
    if earlier.spec.incident or not earlier.status.incident:
        return True
    incidents = await cluster.list(kinds.INCIDENT, earlier.metadata.namespace)
    targets = {
        fields.name(i): [fields.text(i, "spec", "targetRef", key) for key in ("kind", "name")] for i in incidents
    }
    return not any(
        targets[meta.name] == targets.get(earlier.status.incident) and (meta.creation_timestamp or now) > finished_at
        for meta in (ObjectMeta.model_validate(incident["metadata"]) for incident in incidents)
    )


async def _create(cluster: Cluster, namespace: str, metadata: Object, spec: FixProposalSpec) -> FixProposal:
    body = FIX_PROPOSAL.body(metadata={**metadata, "namespace": namespace}, spec=spec.to_json())
    with _explain_errors(namespace):
        return FixProposal.model_validate(await cluster.create(FIX_PROPOSAL, namespace, body))


async def _refresh(cluster: Cluster, proposal: FixProposal) -> FixProposal:
    meta = proposal.metadata
    current = await read_fix(cluster, meta.namespace or "", meta.name)
    if current.metadata.uid != meta.uid:
        raise Conflict(f"FixProposal {meta.namespace}/{meta.name} was replaced by another client")
    return current


@contextmanager
def _explain_errors(namespace: str) -> Iterator[None]:
    """Add the next step to the API server's errors for a disabled feature and for missing permissions."""
    try:
        yield
    except NotFound as error:
        if '" not found' in str(error):
            raise
        raise FixProposalsUnavailable("this cluster has no FixProposal resource", _ENABLE, "") from error
    except Forbidden as error:
        if "proposed fixes are off" in str(error):  # An admission policy's denial has no code of its own.
            raise FixProposalsUnavailable("proposed fixes are turned off", _ENABLE, "") from error
        if f'resource "{FIX_PROPOSAL.plural}"' not in str(error):
            raise
        advice = f"{_ENABLE}, and request a RoleBinding to ClusterRole {PROPOSER_ROLE} in namespace {namespace}"
        raise PermissionMissing(str(error), advice, "") from error
