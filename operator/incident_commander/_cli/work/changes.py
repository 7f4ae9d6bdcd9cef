"""``changes``: list entries of the change journal."""

import asyncio
import re
from collections.abc import Sequence
from contextlib import suppress
from datetime import datetime, timedelta
from difflib import get_close_matches

from incident_commander._cli.options import Output
from incident_commander._cli.render.changes import ChangesView
from incident_commander._cli.render.text import styled
from incident_commander._cli.work.failure import CommandError, ExitCode
from incident_commander._cli.work.output import print_data
from incident_commander._cli.work.session import CommandContext
from incident_commander._cli.work.span import parse_duration_option
from incident_commander._cli.work.targets import TARGETS
from incident_commander._core.ports import Version
from incident_commander._core.ports.change_history import Unavailable
from incident_commander._facts.changes.edited import ObjectChange, list_edits
from incident_commander._facts.redaction.outbound import redact
from incident_commander._fixes.actions.restore.preview import check_commands
from incident_commander._fixes.guards.undone_changes import AttributedHistory
from incident_commander._fixes.journal.store import get_key
from incident_commander._fixes.journal.watched import WATCHED
from incident_commander._reporting.change_queries.client import VIEWER_ROLE, Timeline, read_timeline
from incident_commander._reporting.views.change_advice import describe_revert_risks, parse_incidents
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.errors import ClusterError, Forbidden

_MAX_REVERT_AGE = timedelta(days=30)
_SHORT_NAMES = {
    kinds.CONFIG_MAP: ("cm",),
    kinds.INGRESS: ("ing",),
    kinds.LIMIT_RANGE: ("limits",),
    kinds.NAMESPACE: ("ns",),
    kinds.SERVICE_ACCOUNT: ("sa",),
    kinds.NETWORK_POLICY: ("netpol",),
    kinds.POD_DISRUPTION_BUDGET: ("pdb",),
    kinds.RESOURCE_QUOTA: ("quota",),
}


async def print_changes(
    ctx: CommandContext, object_filter: str | None, since: str, operator_namespace: str, output: Output
) -> None:
    """Print changes, newest first. ``object_filter`` filters by KIND/NAME or KIND."""
    period = parse_duration_option(since, "--since", f"look back {since!r}")
    namespace = None if ctx.all_namespaces else ctx.namespace
    ctx.set_operation("read the change journal")
    start = ctx.now() - period
    is_overview = object_filter is None and output is Output.TABLE
    versions, notes, _ = await _read_timeline(ctx, namespace, start, operator_namespace, all_rbac=not is_overview)
    entries = check_commands(list_edits(versions, start))
    if object_filter is not None:
        selected = set(map(get_key, _filter_versions(versions, object_filter)))
        entries = [entry for entry in entries if get_key(entry.version) in selected]
    incidents = []
    with suppress(ClusterError):  # `revert` reads them again, and reports if it cannot.
        incidents = parse_incidents(await ctx.cluster.list(kinds.INCIDENT, namespace))
    risks = [redact(describe_revert_risks([edit], incidents)) for edit in entries]
    if output is not Output.TABLE:
        items = [e.to_json() | ({"caution": risk} if risk else {}) for e, risk in zip(entries, risks, strict=True)]
        print_data(ctx.out, {"changes": items, "notes": list(notes)}, output)
        return
    ctx.out.print(
        ChangesView(entries, ctx.now(), risks) if entries else styled(_describe_no_changes(ctx, object_filter, since)),
        crop=False,
    )
    if any(edit.revert_command for edit in entries):
        ctx.out.print()
        ctx.print_command("Preview and revert a change", f"kubectl incident revert ID -n {namespace or 'NAMESPACE'}")
    for note in notes:
        ctx.out.print(styled(f"Note: {note}.", "dim"))


async def find_listed_change(
    ctx: CommandContext, change_id: str, operator_namespace: str
) -> tuple[ObjectChange, Timeline]:
    """Return a change as the namespace's timeline lists it, perhaps without content. Raises ``CommandError``."""
    ctx.set_operation(f"revert change {change_id}")
    advice = f"list the IDs with `kubectl incident changes {ctx.flag()} --since 1d`"
    if not re.fullmatch("[0-9a-f]{12}", change_id):
        raise CommandError(ctx.operation, "an ID consists of 12 hexadecimal digits", advice, ExitCode.USAGE)
    start = ctx.now() - _MAX_REVERT_AGE
    timeline = await _read_timeline(ctx, ctx.namespace, start, operator_namespace)
    matches = [edit for edit in list_edits(timeline.versions, start) if edit.id == change_id]
    if not matches:
        problem = f"it is not among the changes that you can read in namespace {ctx.namespace}, or it was evicted"
        raise ctx.build_error(problem, advice)
    listed = matches[0]
    variants = {(edit.version.digest, edit.before and edit.before.digest) for edit in matches if not edit.unavailable}
    if len(variants) > 1 or any(edit.ref != listed.ref for edit in matches):
        raise ctx.build_error("several different changes have this ID", "revert the change manually")
    return listed, timeline


async def read_confirmed_change(
    ctx: CommandContext, change_id: str, operator_namespace: str
) -> tuple[ObjectChange, Sequence[Version]]:
    """Return a change on which both journals agree, and its object's versions, newest first.

    The object is in the current namespace or cluster-scoped. Raises ``CommandError`` if either side is unavailable.
    """
    start = ctx.now() - _MAX_REVERT_AGE
    listed, timeline = await find_listed_change(ctx, change_id, operator_namespace)
    if listed.version.namespace not in (None, ctx.namespace) and listed.revert_command:
        raise ctx.build_error(f"{listed.ref} is in another namespace", f"run `{listed.revert_command}`")
    versions = await timeline.journal.versions(*get_key(listed.version))
    change = next((edit for edit in list_edits(versions, start) if edit.id == change_id), None)
    if change is not None and change.unavailable is None:
        if change.obstacle:
            raise ctx.build_error(change.obstacle, "use kubectl if you intend that")
        return change, versions
    reason = (change or listed).unavailable or (versions[-1].gap if versions else None) or Unavailable.UNCONFIRMED
    problem = f"{listed.ref}: {reason.explanation}"
    if reason is Unavailable.WITHHELD:
        raise CommandError(ctx.operation, problem, "send this command to a cluster administrator", ExitCode.FORBIDDEN)
    retry = "retry in a minute if the object has just changed, or " if reason is Unavailable.UNCONFIRMED else ""
    raise ctx.build_error(problem, f"{retry}restore it from your manifests or a backup")


async def _read_timeline(
    ctx: CommandContext, namespace: str | None, start: datetime, operator_namespace: str, *, all_rbac: bool = True
) -> Timeline:
    journal = AttributedHistory(ctx.cluster, ctx.now, operator_namespace)
    try:
        return await read_timeline(
            journal, ctx.cluster, ctx.now, namespace, start, sleep=asyncio.sleep, all_rbac=all_rbac
        )
    except Forbidden as error:
        advice = (
            f"request access: `kubectl create rolebinding NAME -n {namespace} --clusterrole={VIEWER_ROLE} --user=YOU`"
            if namespace
            else f"choose one namespace with -n, or request access to all: `kubectl create rolebinding NAME "
            f"-n {operator_namespace} --role=incident-commander-changes-reader --user=YOU`"
        )
        raise CommandError(ctx.operation, str(error), advice, ExitCode.FORBIDDEN) from error


def _describe_no_changes(ctx: CommandContext, target: str | None, since: str) -> str:
    subject = f"No changes to {target}" if target else "No changes"
    scope = "in any namespace" if ctx.all_namespaces else f"in namespace {ctx.namespace}; use -A for all namespaces"
    return f"{subject} recorded in the last {since} {scope}."


def _filter_versions(versions: Sequence[Version], target: str) -> list[Version]:
    """Filter versions by KIND or KIND/NAME. An unknown kind is an error, so that a typo is not read as no changes."""
    kind_name, _, name = target.partition("/")
    known = {*WATCHED, *(version.kind for version in versions)}
    matching = {kind for kind in known if kind_name.lower() in _list_aliases(kind)}
    if not matching:
        suggestions = get_close_matches(kind_name.lower(), [kind.kind.lower() for kind in known], n=1)
        advice = (
            f"did you mean {suggestions[0]}?"
            if suggestions
            else "`incident-commander docs reference/changes` lists the recorded kinds"
        )
        raise CommandError(
            f"list changes to {target!r}", f"{kind_name!r} is not a recorded kind", advice, ExitCode.USAGE
        )
    return [version for version in versions if version.kind in matching and name in ("", version.name)]


def _list_aliases(kind: Kind) -> tuple[str, ...]:
    """Return the names that kubectl accepts for a kind."""
    shorts = {**dict(TARGETS), **_SHORT_NAMES}
    return (kind.kind.lower(), kind.plural, kind.resource, *shorts.get(kind, ()))
