"""The plan digest, to which votes, approvals and certificates are bound."""

from incident_commander._core.consensus.canonical import compute_digest
from incident_commander.api.plan import Plan


def plan_digest(plan: Plan) -> str:
    """Return the SHA-256 digest of the plan's canonical JSON, excluding ``digest``, ``summary`` and ``unreverted``.

    The last two are display text, possibly model-written, and never affect execution. Raises ``ValueError`` if the
    plan has no canonical form (a lone surrogate in a string).
    """
    value = plan.to_json()
    value.pop("digest", None)
    value.pop("summary", None)
    value.pop("unreverted", None)
    if plan.autonomy is not None and not plan.autonomy.is_signed:
        del value["autonomy"]  # The release that stored the plan left it out. It grants nothing.
    return compute_digest(value)


def with_digest(plan: Plan) -> Plan:
    """Return a copy of the plan with its digest set."""
    return plan.model_copy(update={"digest": plan_digest(plan)})
