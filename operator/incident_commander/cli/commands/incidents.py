"""Commands that look: list, show, timeline, verify. Work is imported when it is done, so that help is quick."""

from __future__ import annotations

from pathlib import Path
from typing import Annotated

import typer

from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.cli.cluster_command import Work, on_cluster
from incident_commander.cli.options import (
    AllNamespacesOption,
    NameArgument,
    NamespaceOption,
    OperatorNamespaceOption,
    Output,
    OutputOption,
    PageOutput,
    PageOutputOption,
    StoreOption,
    command,
    group,
)

app = group()


@command(
    app,
    "kubectl incident list -n shop",
    "kubectl incident list -A",
    "kubectl incident list -A -o json | jq '.items[].status.phase'",
    name="list",
)
@on_cluster
def list_(
    namespace: NamespaceOption = None,
    all_namespaces: AllNamespacesOption = False,
    output: OutputOption = Output.TABLE,
) -> Work:
    """List Incidents, open ones first."""
    from incident_commander.cli.work import show

    return lambda desk: show.list_incidents(desk, output)


@command(
    app,
    "kubectl incident show kubepodcrashlooping-5f2c81a90d -n shop",
    "kubectl incident show kubepodcrashlooping-5f2c81a90d -n shop --why",
    "kubectl incident show kubepodcrashlooping-5f2c81a90d -n shop -o yaml > incident.yaml",
    "kubectl incident show kubepodcrashlooping-5f2c81a90d --why -f incident.yaml",
)
@on_cluster
def show(
    ctx: typer.Context,
    name: NameArgument,
    namespace: NamespaceOption = None,
    store: StoreOption = None,
    output: PageOutputOption = PageOutput.TABLE,
    why: Annotated[bool, typer.Option("--why", help="Tell who says what: rules, language models, people.")] = False,
    file: Annotated[
        Path | None,
        typer.Option(
            "--file", "-f", help="With --why: an exported Incident. No cluster is asked.", exists=True, dir_okay=False
        ),
    ] = None,
) -> Work:
    """Show one Incident on one page.

    How it stands, the cause, what is done about it, and what you can do. -o wide also shows the evidence, every field
    that changes, each vote, how it was verified, and the timeline.

    --why tells of each sentence which rules, language model or person it comes from, what it rests on, and of language
    models what they cost and what of their answers was dropped. From a file, their recorded answers are checked again.
    """
    from incident_commander.cli.work import show
    from incident_commander.cli.work.session import session_of

    if file is not None:
        if not why:
            raise typer.BadParameter("--file needs --why", param_hint="--file")
        raise typer.Exit(show.why_of_file(file, name, namespace, session_of(ctx)))
    if why:
        return lambda desk: show.why(desk, name)
    return lambda desk: show.show(desk, name, output, store)


@command(
    app,
    "kubectl incident similar kubepodcrashlooping-5f2c81a90d -n shop",
    "kubectl incident similar kubepodcrashlooping-5f2c81a90d -n shop -o json | jq '.similar[].tried'",
)
@on_cluster
def similar(
    name: NameArgument,
    namespace: NamespaceOption = None,
    store: StoreOption = None,
    operator_namespace: OperatorNamespaceOption = OPERATOR_NAMESPACE,
    output: OutputOption = Output.TABLE,
) -> Work:
    """Tell which past Incidents are like one, what helped then, and what did not.

    Of all namespaces, for up to a year, whether or not they still exist, and those that `memory import` brought. The
    most alike come first.
    """
    from incident_commander.cli.work import memory, similar

    return lambda desk: similar.similar_to(desk, name, memory.Place(operator_namespace, store), output)


@command(
    app,
    "kubectl incident proposal kubepodcrashlooping-5f2c81a90d -n shop",
    "kubectl incident proposal kubepodcrashlooping-5f2c81a90d -n shop > patches.yaml",
)
@on_cluster
def proposal(name: NameArgument, namespace: NamespaceOption = None) -> Work:
    """Print what to change in git, as patches of a kustomization.

    For a target that Argo CD, Flux or another controller keeps: nothing was written to it. The reason stands above each
    patch. Elsewhere than with kustomize, make the same change by hand: path and value are what counts.
    """
    from incident_commander.cli.work import show

    return lambda desk: show.proposal(desk, name)


@command(app, "kubectl incident timeline kubepodcrashlooping-5f2c81a90d -n shop")
@on_cluster
def timeline(name: NameArgument, namespace: NamespaceOption = None, output: OutputOption = Output.TABLE) -> Work:
    """Tell what happened, in order.

    When (UTC), how long after the start, who, what.
    """
    from incident_commander.cli.work import show

    return lambda desk: show.timeline(desk, name, output)


@command(
    app,
    "kubectl incident changes -n shop",
    "kubectl incident changes -A --since 30m",
    "kubectl incident changes -n shop deployment/web --since 1d",
    "kubectl incident changes -A -o json | jq '.changes[].kind'",
)
@on_cluster
def changes(
    what: Annotated[
        str | None,
        typer.Argument(help="One object, or all of a kind.", metavar="[KIND/NAME | KIND]", show_default=False),
    ] = None,
    namespace: NamespaceOption = None,
    all_namespaces: AllNamespacesOption = False,
    since: Annotated[str, typer.Option(help="How far to look back: 30m, 2h, 1d.")] = "2h",
    operator_namespace: OperatorNamespaceOption = OPERATOR_NAMESPACE,
    output: OutputOption = Output.TABLE,
) -> Work:
    """Tell what was changed, by whom, and what it was before.

    Workloads, ConfigMaps, Services, rules of scaling, traffic and access, nodes: what the agents detection and
    verification remember. Objects of no namespace are always among them.
    """
    from incident_commander.cli.work import changes

    return lambda desk: changes.changes(desk, what, since, operator_namespace, output)


@command(
    app,
    "kubectl incident verify kubepodcrashlooping-5f2c81a90d -n shop",
    "kubectl get incident kubepodcrashlooping-5f2c81a90d -n shop -o yaml > incident.yaml",
    "kubectl get agents -o yaml > agents.yaml",
    "kubectl incident verify -f incident.yaml --keys agents.yaml",
)
@on_cluster
def verify(
    ctx: typer.Context,
    name: Annotated[
        str | None,
        typer.Argument(
            help="Name of the Incident; with --file also NAMESPACE/NAME, or none for all.", show_default=False
        ),
    ] = None,
    file: Annotated[
        Path | None,
        typer.Option("--file", "-f", help="Exported Incidents: no cluster is asked.", exists=True, dir_okay=False),
    ] = None,
    keys: Annotated[
        Path | None,
        typer.Option(help="With --file: exported Agents, whose public keys are trusted.", exists=True, dir_okay=False),
    ] = None,
    policy: Annotated[
        Path | None,
        typer.Option(help="With --file: the exported RemediationPolicy, for its rules.", exists=True, dir_okay=False),
    ] = None,
    namespace: NamespaceOption = None,
    output: OutputOption = Output.TABLE,
) -> Work:
    """Prove that a quorum signed for what was done.

    Recomputes the digest of the plan, membership, quorum, and every signature, as of when the plan was
    certified. Exits with 0 when all of it holds, and with 1 when anything does not: the first false claim
    is named. Without a cluster it needs the exported Incidents and the public keys, and nothing else; of several
    Incidents each gets a line.
    """
    from incident_commander.cli.work import verify
    from incident_commander.cli.work.session import session_of

    if file is not None:
        if keys is None:
            raise typer.BadParameter(
                "--file needs --keys: `kubectl get agents -o yaml > agents.yaml`", param_hint="--keys"
            )
        program = session_of(ctx).program
        raise typer.Exit(verify.verify_files(file, keys, policy, name, namespace, output, program))
    if name is None or keys is not None or policy is not None:
        raise typer.BadParameter("give the NAME of an Incident, or --file and --keys", param_hint="NAME")
    wanted = name
    return lambda desk: verify.verify_on_line(desk, wanted, output)
