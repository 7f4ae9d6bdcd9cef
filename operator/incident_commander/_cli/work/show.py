"""The read-only commands ``show``, ``proposal`` and ``timeline``."""

import asyncio
import contextlib
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

from incident_commander._cli.options import HistoryLocation, Output, PageOutput
from incident_commander._cli.render.incident import render_incident_page
from incident_commander._cli.render.proposal import describe_source_change, kustomize_patches
from incident_commander._cli.render.text import styled
from incident_commander._cli.render.timeline import render_timeline_view
from incident_commander._cli.work.advice import describe_policy_change, explain_approval_obstacle
from incident_commander._cli.work.failure import CommandError, ExitCode
from incident_commander._cli.work.output import print_data
from incident_commander._cli.work.session import CommandContext, Session, create_console, fail, read_as
from incident_commander._cli.work.similar import search_history
from incident_commander._core.ports import Recalled, Similar
from incident_commander._core.ports.cluster import iter_pages
from incident_commander._facts.changes.edited import ObjectChange
from incident_commander._facts.kube import fields
from incident_commander._facts.text.phrases import join_sentences
from incident_commander._fixes.actions.value_sources import read_diff_sources, restore_step
from incident_commander._fixes.gitops.plans import convert_to_proposal
from incident_commander._fixes.guards.undone_changes import AttributedHistory
from incident_commander._reporting.change_queries.client import read_timeline
from incident_commander._reporting.change_queries.preceding import get_change_scope, select_preceding_changes
from incident_commander._reporting.formatting.story import build_readable_timeline, merge_timeline, opened_at
from incident_commander._reporting.summary import summarise
from incident_commander.api import kinds
from incident_commander.api.incident import Incident
from incident_commander.api.names import LABEL_ARCHIVED, NOT_ARCHIVED, OPERATOR_NAMESPACE
from incident_commander.api.plan import ActionName, Plan
from incident_commander.errors import ClusterError, Refusal, StoreError
lazy from incident_commander._cli.render.why import render_why_page
lazy from incident_commander._cli.work.exported import load_exported_incident
lazy from incident_commander._reporting.llm.playback import replay_explanation


async def show(ctx: CommandContext, name: str, output: PageOutput, store: Path | None = None) -> None:
    """Print an Incident as a summary, in detail, or as JSON or YAML."""
    stored, incident = await ctx.incident(name)
    if output not in (PageOutput.TABLE, PageOutput.WIDE):
        print_data(ctx.out, stored, Output(output))
        return
    summary = summarise(incident, ctx.program, await explain_approval_obstacle(ctx, incident))
    if note := (await describe_policy_change(ctx, incident)).removeprefix("; "):
        summary = replace(summary, options=(*summary.options, join_sentences([note])))
    effects, changed = await _find_effects(ctx, incident), await _read_prior_changes(ctx, incident)
    wide = output is PageOutput.WIDE
    page = render_incident_page(
        incident,
        now=ctx.now(),
        summary=summary,
        effects=effects,
        changed=changed,
        past=await _find_similar(ctx, incident, HistoryLocation(OPERATOR_NAMESPACE, store)),
        program=ctx.program,
        wide=wide,
        live=await read_diff_sources(ctx.cluster, incident.status.plan),
    )
    ctx.out.print(page, crop=False)


async def print_sources(ctx: CommandContext, name: str) -> None:
    """Print the source of each statement about an Incident."""
    _, incident = await ctx.incident(name)
    ctx.out.print(render_why_page(incident, incident.status.explanation), crop=False)


def print_sources_from_file(file: Path, name: str, namespace: str | None, session: Session) -> ExitCode:
    """Print ``show --why`` for an exported Incident, validating the recorded model responses again."""
    tried = f"read {file}"
    try:
        incident = load_exported_incident(file, name, namespace, tried)
    except CommandError as error:
        return fail(error, tried, session.program)
    create_console().print(
        render_why_page(incident, replay_explanation(incident) or incident.status.explanation), crop=False
    )
    return ExitCode.DONE


async def print_proposal(ctx: CommandContext, name: str) -> None:
    """Print an Incident's GitOps proposal as Kustomize patches."""
    _, incident = await ctx.incident(name)
    plan = incident.status.plan
    if plan is not None and plan.repository_change is not None:
        plan = convert_to_proposal(plan, plan.repository_change.edit_problem or "")
    text = kustomize_patches(await _restore_proposal(ctx, plan)) if plan is not None else ""
    if not text:
        raise CommandError(
            f"print a proposal of {incident.key}",
            "the plan has no GitOps proposal" if plan is not None else "the Incident has no plan",
            f"review the Incident: `{ctx.program} show {name} -n {incident.metadata.namespace}`",
        )
    source = incident.status.execution.source
    ctx.out.file.write(
        (describe_source_change(plan, source) if plan and (source or plan.repository_change) else "") + text
    )


async def _restore_proposal(ctx: CommandContext, plan: Plan) -> Plan:
    """Read the withheld values with the user's permissions: a patch for a repository needs them spelled out."""
    steps = []
    for step in plan.steps:
        ctx.set_operation(f"read the proposed values from {step.target} and its revisions", step.target.namespace)
        try:
            steps.append(await restore_step(ctx.cluster, step) if step.action is ActionName.GITOPS_PROPOSAL else step)
        except Refusal as refusal:
            raise ctx.build_error(str(refusal), "revert the commit in the repository") from None
    return plan.model_copy(update={"steps": steps})


async def print_timeline(ctx: CommandContext, name: str, output: Output) -> None:
    """Print an Incident's timeline."""
    _, incident = await ctx.incident(name)
    entries = merge_timeline(incident)
    if output is Output.TABLE:
        ctx.out.print(render_timeline_view(build_readable_timeline(incident), opened_at(incident)))
    else:
        print_data(ctx.out, [entry.to_json() for entry in entries], output)


async def _find_effects(ctx: CommandContext, incident: Incident) -> list[Incident]:
    """Return the readable Incidents whose root is this one.

    For speed, archived Incidents are searched only if this one is archived too.
    """
    ref, namespace = incident.spec.target_ref, incident.metadata.namespace
    where = namespace if ref is not None and ref.namespace == namespace else None
    labels = None if LABEL_ARCHIVED in incident.metadata.labels else NOT_ARCHIVED
    key = incident.key[:256]
    effects = []
    try:
        async for page in iter_pages(ctx.cluster, kinds.INCIDENT, labels, where):
            for stored in page:
                if fields.text(stored, "status", "cascade", "incident") == key:
                    with contextlib.suppress(CommandError):
                        effects.append(read_as(Incident, stored, ctx.operation))
    except ClusterError:
        return []  # Optional data: show the page without it.
    return effects


async def _read_prior_changes(ctx: CommandContext, incident: Incident) -> list[ObjectChange]:
    """Return the changes that preceded the Incident, or none if the journal is unreadable."""
    if (scope := get_change_scope(incident)) is None:
        return []
    journal = AttributedHistory(ctx.cluster, ctx.now, OPERATOR_NAMESPACE)
    try:
        timeline = await read_timeline(journal, ctx.cluster, ctx.now, *scope, sleep=asyncio.sleep)
    except ClusterError:
        return []  # Optional data: show the page without it.
    return select_preceding_changes(timeline.versions, incident)


async def _find_similar(ctx: CommandContext, incident: Incident, location: HistoryLocation) -> Sequence[Similar]:
    """Return similar past Incidents, or none if the history is unreadable."""
    try:
        result = await search_history(ctx, incident, location)
    except (ClusterError, StoreError) as error:  # Optional data: show the page without it.
        result = Recalled([], [f"past incidents were not searched: {error}"])
    for gap in result.gaps if location.store is not None else ():
        create_console(stderr=True).print(styled(f"Note: {gap}.", "dim"))
    return result.similar
