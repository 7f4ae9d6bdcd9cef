"""``runbook``: draft and validate Runbooks, and preview their plans."""

from pathlib import Path
from typing import Annotated

import typer

from incident_commander._cli.options import (
    BundleOption,
    ConnectionOptions,
    ContextOption,
    KubeconfigOption,
    NamespaceOption,
    OperatorNamespaceOption,
    Output,
    OutputOption,
    PrometheusOption,
    command,
    group,
)
from incident_commander.api.names import OPERATOR_NAMESPACE
lazy from incident_commander._cli.runbook.draft import print_draft
lazy from incident_commander._cli.runbook.files import SUFFIXES
lazy from incident_commander._cli.runbook.preview import Request
lazy from incident_commander._cli.runbook.report import check_files
lazy from incident_commander._cli.work.gather import Addresses
lazy from incident_commander._cli.work.session import run_on_cluster

app = group("Draft and validate Runbooks, and preview their plans.")


@command(
    app,
    "incident-commander runbook check fix.yaml",
    "incident-commander runbook check fix.yaml --incident db-4711 -n shop",
    "incident-commander runbook check fix.yaml --bundle ./incident-4711",
    name="check",
)
def check_runbook_files(
    ctx: typer.Context,
    paths: Annotated[list[Path], typer.Argument(metavar="PATH...", exists=True, help="Manifests, or folders of them.")],
    incident: Annotated[
        str | None,
        typer.Option(metavar="NAME|FILE", help="Plan for this Incident; a file needs no cluster.", show_default=False),
    ] = None,
    bundle: BundleOption = None,
    namespace: NamespaceOption = None,
    prometheus_url: PrometheusOption = None,
    output: OutputOption = Output.TABLE,
    operator_namespace: OperatorNamespaceOption = OPERATOR_NAMESPACE,
    kubeconfig: KubeconfigOption = None,
    context: ContextOption = None,
) -> None:
    """Validate Runbooks and their Job templates (read-only).

    With --incident or --bundle, also show what each Runbook would run, or why it does not match. Objects in the files
    replace those in the cluster or bundle.

    Exits with 1 if a file is invalid, or if a plan was requested and no Runbook yields one.
    """
    is_file = incident and ("/" in incident or incident.lower().endswith(SUFFIXES))
    source = Path(incident) if incident and is_file else incident or None
    request = Request(source, bundle, Addresses.from_options(ctx, prometheus_url, None), operator_namespace)
    options = ConnectionOptions(kubeconfig, context, namespace, False, isinstance(source, str))
    run_on_cluster(ctx, options, lambda command_context: check_files(command_context, paths, request, output))


@command(app, "incident-commander runbook draft web-4711 -n shop", name="draft")
def draft_runbook(
    ctx: typer.Context,
    name: Annotated[str, typer.Argument(metavar="INCIDENT", help="An Incident that a proposed fix has remediated.")],
    namespace: NamespaceOption = None,
    kubeconfig: KubeconfigOption = None,
    context: ContextOption = None,
) -> None:
    """Print a verified proposed fix as a standing Runbook (read-only).

    Review and apply the Runbook, and the next occurrence needs no proposer.
    """
    run_on_cluster(ctx, ConnectionOptions(kubeconfig, context, namespace), lambda session: print_draft(session, name))
