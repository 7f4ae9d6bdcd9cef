"""Keep unchanged values out of a proposed fix, so that they are not stored and cannot block it."""

from collections.abc import Sequence
from contextlib import suppress

from incident_commander._core.ports import Cluster, Object
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.outbound import redact
from incident_commander._fixes.actions.patch.apply import apply_patch, require_no_new_credentials
from incident_commander._fixes.actions.patch.document import STORED_PATCH, load_patch, parse_patch
from incident_commander._fixes.actions.patch.table import PATCHABLE_KINDS
from incident_commander._fixes.actions.patch.text import omit_safe_edits
from incident_commander._fixes.actions.patch.unchanged import fill_unchanged, omit_unchanged
from incident_commander._processes.user_requests.errors import InvalidRequest
from incident_commander._processes.user_requests.fix_proposals.request import FixStep
from incident_commander._processes.user_requests.fix_proposals.stamps import is_checksum, keep_live_stamps
from incident_commander.api.fix_proposal import PatchType, ProposedStep
from incident_commander.errors import Forbidden, NotFound, Refusal


def reduce_document(document: Object, live: Object, patch_type: PatchType) -> Object:
    """Return a manifest or patch with placeholders for the live values. Raises ``InvalidRequest``.

    New values are checked here, because an unchanged neighbour such as ``--password`` may be what marks a credential.
    """
    try:
        result = apply_patch(live, document, patch_type)
    except Refusal:  # The preview explains it.
        result = live | document
    try:
        require_no_new_credentials(live, omit_safe_edits(live, result))
    except Refusal as refusal:
        message = redact(f"{live['kind']}/{fields.name(live)}: {refusal}")
        raise InvalidRequest(message, "nothing was stored; correct it and retry", "") from None
    return omit_unchanged(document, live)


async def read_reducible_patch(cluster: Cluster, namespace: str, step: FixStep) -> tuple[Object, Object] | None:
    """Return a merge patch and its live object, if the patch has a checksum or screening would refuse it.

    Such a patch may only be repeating the other items of a list.
    """
    stored = step.to_step()
    kind = PATCHABLE_KINDS.get(stored.target.kind)
    if kind is None or stored.patch_type not in (PatchType.STRATEGIC, PatchType.MERGE):
        return None
    with suppress(Forbidden, NotFound, Refusal):  # Screening or the preview then refuses the patch.
        document = fields.mapping(load_patch(stored.patch or "{}", STORED_PATCH))
        if document and (_is_blocked(stored) or keep_live_stamps(document, {}, is_checksum)[1]):
            return document, kind.body(**await cluster.get(kind, namespace, stored.target.name))
    return None


def find_reduced_step(step: FixStep, earlier: Sequence[ProposedStep]) -> FixStep | None:
    """Return an applied manifest's step as it was submitted earlier, when fewer of its values were unchanged."""
    if step.action:
        return step if step.to_step() in earlier else None
    for other in earlier:
        with suppress(Refusal):
            is_same_target = (other.target, other.patch_type) == (step.to_step().target, PatchType.MANIFEST)
            if is_same_target and fill_unchanged(load_patch(other.patch or "", STORED_PATCH), step.patch) == step.patch:
                return step.model_copy(update={"patch": other.patch})
    return None


def _is_blocked(step: ProposedStep) -> bool:
    try:
        parse_patch(step.patch or "{}")
    except Refusal:
        return True
    return False
