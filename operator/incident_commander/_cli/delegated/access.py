"""Check a user's permissions before the first write, so that a missing one leaves nothing half done."""

from collections.abc import Iterable

from incident_commander._cli.work.failure import CommandError, ExitCode
from incident_commander._cli.work.session import CommandContext
from incident_commander._facts.kube import fields
from incident_commander._fixes.actions.write import Address
from incident_commander.api import kinds

_MAX_LISTED = 5


async def require_access(ctx: CommandContext, requests: Iterable[tuple[str, Address]]) -> None:
    """Raise ``CommandError`` unless the user may make each request, given as an RBAC verb and an object."""
    denied = [f"{verb} {at}" for verb, at in dict.fromkeys(requests) if not await _is_allowed(ctx, verb, at)]
    if denied:
        more = f", and {len(denied) - _MAX_LISTED} more" if denied[_MAX_LISTED:] else ""
        problem = f"you may not {', '.join(denied[:_MAX_LISTED])}{more}"
        advice = "nothing was written; send this command to a user with that access"
        raise CommandError(ctx.operation, problem, advice, ExitCode.FORBIDDEN)


async def _is_allowed(ctx: CommandContext, verb: str, at: Address) -> bool:
    # The API server authorises a creation without a name.
    name = "" if verb == "create" else at.name
    attributes = {"verb": verb, "group": at.kind.group, "resource": at.kind.plural, "name": name}
    spec = {"resourceAttributes": attributes | {"namespace": at.namespace or ""}}
    review = kinds.SELF_SUBJECT_ACCESS_REVIEW
    return bool(fields.flag(await ctx.cluster.create(review, None, review.body(spec=spec)), "status", "allowed"))
