"""``changes``: list entries of the change journal."""

from __future__ import annotations

from collections.abc import Sequence
from difflib import get_close_matches

from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.cli.options import Output
from incident_commander.cli.render.changes import ChangesView
from incident_commander.cli.render.text import styled
from incident_commander.cli.work.failure import CommandError, ExitCode
from incident_commander.cli.work.output import print_data
from incident_commander.cli.work.session import CommandContext
from incident_commander.cli.work.span import parse_duration_option
from incident_commander.cli.work.targets import TARGETS
from incident_commander.errors import Forbidden
from incident_commander.evidence.edited import list_edits
from incident_commander.guards.undone_changes import AttributedHistory
from incident_commander.history.changes.watched import WATCHED
from incident_commander.ports import Version

_SHORT_NAMES = {
    kinds.CONFIG_MAP: ("cm",),
    kinds.INGRESS: ("ing",),
    kinds.LIMIT_RANGE: ("limits",),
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
    memory = AttributedHistory(ctx.cluster, ctx.now, operator_namespace)
    try:
        versions, notes = await memory.since(namespace, start), await memory.findings(start)
    except Forbidden as error:
        raise CommandError(
            ctx.operation,
            str(error),
            f"request access: `kubectl create rolebinding NAME -n {operator_namespace} "
            "--role=incident-commander-changes-reader --user=YOU`; this Role can read changes in all namespaces",
            ExitCode.FORBIDDEN,
        ) from error
    if object_filter is not None:
        versions = _filter_versions(ctx, versions, object_filter)
    entries = list_edits(versions, start)
    if output is not Output.TABLE:
        print_data(ctx.out, {"changes": [edit.to_json() for edit in entries], "notes": list(notes)}, output)
        return
    ctx.out.print(
        ChangesView(entries, ctx.now()) if entries else styled(_describe_no_changes(ctx, object_filter, since))
    )
    for note in notes:
        ctx.out.print(styled(f"Note: {note}.", "dim"))


def _describe_no_changes(ctx: CommandContext, target: str | None, since: str) -> str:
    subject = f"No changes to {target}" if target else "No changes"
    scope = "in any namespace" if ctx.all_namespaces else f"in namespace {ctx.namespace}; use -A for all namespaces"
    return f"{subject} recorded in the last {since} {scope}."


def _filter_versions(ctx: CommandContext, versions: Sequence[Version], target: str) -> list[Version]:
    """Filter versions by KIND or KIND/NAME. An unknown kind is an error, so that a typo is not read as no changes."""
    kind_name, _, name = target.partition("/")
    known = {*WATCHED, *(version.kind for version in versions)}
    matching = {kind for kind in known if kind_name.lower() in _list_aliases(kind)}
    if not matching:
        suggestions = get_close_matches(kind_name.lower(), [kind.kind.lower() for kind in known], n=1)
        advice = (
            f"did you mean {suggestions[0]}?"
            if suggestions
            else "`incident-commander docs changes` lists the recorded kinds"
        )
        raise CommandError(
            f"list changes to {target!r}", f"{kind_name!r} is not a recorded kind", advice, ExitCode.USAGE
        )
    return [version for version in versions if version.kind in matching and name in ("", version.name)]


def _list_aliases(kind: Kind) -> tuple[str, ...]:
    """Return the names that kubectl accepts for a kind."""
    shorts = {**dict(TARGETS), **_SHORT_NAMES}
    return (kind.kind.lower(), kind.plural, kind.resource, *shorts.get(kind, ()))
