"""Read-only Incident commands, such as list, show, timeline and verify."""

from pathlib import Path
from typing import Annotated

import typer

from incident_commander._cli.cluster_command import Work, on_cluster
from incident_commander._cli.options import (
    AllNamespacesOption,
    HistoryLocation,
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
from incident_commander.api.names import OPERATOR_NAMESPACE
lazy from incident_commander._cli.list import work
lazy from incident_commander._cli.work import changes as changes_work
lazy from incident_commander._cli.work import show as show_work
lazy from incident_commander._cli.work import similar as similar_work
lazy from incident_commander._cli.work import verify as verify_work
lazy from incident_commander._cli.work.session import get_session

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
    return lambda desk: work.list_incidents(desk, output)


@command(
    app,
    "kubectl incident show web-5f2c81a90d -n shop",
    "kubectl incident show web-5f2c81a90d -n shop --why",
    "kubectl incident show web-5f2c81a90d -n shop -o yaml > incident.yaml",
    "kubectl incident show web-5f2c81a90d --why -f incident.yaml",
)
@on_cluster
def show(
    ctx: typer.Context,
    name: NameArgument,
    namespace: NamespaceOption = None,
    store: StoreOption = None,
    output: PageOutputOption = PageOutput.TABLE,
    why: Annotated[bool, typer.Option("--why", help="Show the source of each statement: rule, model or user.")] = False,
    file: Annotated[
        Path | None,
        typer.Option(
            "--file",
            "-f",
            help="With --why: read an exported Incident instead of the cluster.",
            exists=True,
            dir_okay=False,
        ),
    ] = None,
) -> Work:
    """Show an Incident's cause, fix and next step.

    -o wide adds the evidence, the full diff, votes, rejected Runbooks, verification results and the timeline.

    --why shows the rule, language model or user behind each statement, with its evidence. For language models it also
    shows the cost and any discarded output. With --file, their recorded responses are validated again.
    """
    if file is not None:
        if not why:
            raise typer.BadParameter("--file needs --why", param_hint="--file")
        raise typer.Exit(show_work.print_sources_from_file(file, name, namespace, get_session(ctx)))
    if why:
        return lambda desk: show_work.print_sources(desk, name)
    return lambda desk: show_work.show(desk, name, output, store)


@command(
    app,
    "kubectl incident similar web-5f2c81a90d -n shop",
    "kubectl incident similar web-5f2c81a90d -n shop -o json | jq '.similar[].tried'",
)
@on_cluster
def similar(
    name: NameArgument,
    namespace: NamespaceOption = None,
    store: StoreOption = None,
    operator_namespace: OperatorNamespaceOption = OPERATOR_NAMESPACE,
    output: OutputOption = Output.TABLE,
) -> Work:
    """List similar past Incidents and their fixes.

    Searches up to a year of records in this namespace, including deleted Incidents and those from `memory import`. The
    closest matches come first.
    """
    return lambda desk: similar_work.print_similar(desk, name, HistoryLocation(operator_namespace, store), output)


@command(
    app,
    "kubectl incident proposal web-5f2c81a90d -n shop",
    "kubectl incident proposal web-5f2c81a90d -n shop > patches.yaml",
)
@on_cluster
def proposal(name: NameArgument, namespace: NamespaceOption = None) -> Work:
    """Print a proposed fix as Kustomize patches.

    The operator does not modify targets managed by Argo CD, Flux or another controller; commit these patches instead. A
    comment gives the reason. Without Kustomize, set the same paths and values in your manifests.
    """
    return lambda desk: show_work.print_proposal(desk, name)


@command(app, "kubectl incident timeline web-5f2c81a90d -n shop")
@on_cluster
def timeline(name: NameArgument, namespace: NamespaceOption = None, output: OutputOption = Output.TABLE) -> Work:
    """Show an Incident's timeline.

    Each entry has the time (UTC), the time since the start, the actor and the event.
    """
    return lambda desk: show_work.print_timeline(desk, name, output)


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
    """List recent changes to cluster objects.

    Shows the client and the previous values, from the change journal of the detection and verification agents. Covers
    workloads, ConfigMaps, Services, nodes, and scaling, traffic and access rules. Cluster-scoped objects are always
    included.
    """
    return lambda desk: changes_work.print_changes(desk, what, since, operator_namespace, output)


@command(
    app,
    "kubectl incident verify web-5f2c81a90d -n shop",
    "kubectl get incident web-5f2c81a90d -n shop -o yaml > incident.yaml",
    "kubectl get agents -o yaml > agents.yaml",
    "kubectl incident verify -f incident.yaml --keys agents.yaml",
)
@on_cluster
def verify(
    ctx: typer.Context,
    name: Annotated[
        str | None,
        typer.Argument(
            help="Name of the Incident. With --file, also NAMESPACE/NAME; omit it to verify all.", show_default=False
        ),
    ] = None,
    file: Annotated[
        Path | None,
        typer.Option("--file", "-f", help="Verify exported Incidents offline.", exists=True, dir_okay=False),
    ] = None,
    keys: Annotated[
        Path | None,
        typer.Option(help="With --file: exported Agents, whose public keys are trusted.", exists=True, dir_okay=False),
    ] = None,
    policy: Annotated[
        Path | None,
        typer.Option(
            help="With --file: exported RemediationPolicy with the quorum rules.", exists=True, dir_okay=False
        ),
    ] = None,
    namespace: NamespaceOption = None,
    output: OutputOption = Output.TABLE,
) -> Work:
    """Verify that a quorum signed an Incident's plan.

    Checks the plan digest, membership, quorum and every signature as of the time of certification. Exits with 1 and
    reports the first failed check if any fails. Offline verification needs only the exported Incidents and public keys,
    and prints one line per Incident if there are several.
    """
    if file is not None:
        if keys is None:
            raise typer.BadParameter(
                "--file needs --keys: `kubectl get agents -o yaml > agents.yaml`", param_hint="--keys"
            )
        program = get_session(ctx).program
        raise typer.Exit(verify_work.verify_files(file, keys, policy, name, namespace, output, program))
    if name is None or keys is not None or policy is not None:
        raise typer.BadParameter("specify an Incident NAME, or --file and --keys", param_hint="NAME")
    incident_name = name
    return lambda desk: verify_work.verify_on_line(desk, incident_name, output)
