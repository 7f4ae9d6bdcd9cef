"""``memory``: manage the history of past and imported incidents."""

from functools import partial
from typing import Annotated

import typer

from incident_commander._cli.cluster_command import Work, on_cluster
from incident_commander._cli.options import (
    HistoryLocation,
    OperatorNamespaceOption,
    Output,
    OutputOption,
    StoreOption,
    YesOption,
    command,
    group,
)
from incident_commander.api.names import OPERATOR_NAMESPACE
lazy from incident_commander._cli.work import memory

app = group("Import, export or delete incident history.")

_on_cluster_or_store = partial(on_cluster, unless="store")
"""Like ``on_cluster``, but needs no cluster when --store is set."""
OfNamespace = Annotated[
    str | None, typer.Option("--namespace", "-n", help="Only incidents in this namespace.", show_default=False)
]


@command(
    app,
    "incident-commander memory import post-mortems/",
    "incident-commander memory import pagerduty.json incident-io.json -n shop",
    "incident-commander memory export --context other | incident-commander memory import -",
    name="import",
)
@_on_cluster_or_store
def import_(
    files: Annotated[list[str], typer.Argument(metavar="FILE...", help="Files or directories; - for standard input.")],
    about: Annotated[str, typer.Option("--namespace", "-n", help="Namespace for entries that specify none.")] = "",
    store: StoreOption = None,
    operator_namespace: OperatorNamespaceOption = OPERATOR_NAMESPACE,
) -> Work:
    """Import past incidents and post-mortems.

    Accepts Markdown post-mortems, PagerDuty and incident.io API responses, and `memory export` output. Imports are
    shared by all users of the cluster. Importing an entry again replaces it. Invalid entries are reported and skipped.
    """
    return lambda desk: memory.import_history(desk, files, about, HistoryLocation(operator_namespace, store))


@command(
    app,
    "incident-commander memory export > memory.jsonl",
    "incident-commander memory export -n shop > shop.jsonl",
)
@_on_cluster_or_store
def export(
    about: OfNamespace = None,
    store: StoreOption = None,
    operator_namespace: OperatorNamespaceOption = OPERATOR_NAMESPACE,
) -> Work:
    """Export the incident history as JSON Lines."""
    return lambda desk: memory.export(desk, about, HistoryLocation(operator_namespace, store))


@command(
    app,
    "incident-commander memory delete 2026-11-30-checkout",
    "incident-commander memory delete -n shop",
    "incident-commander memory delete --older-than 180d --yes",
)
@_on_cluster_or_store
def delete(
    name: Annotated[
        str | None,
        typer.Argument(help="Name or title of one incident, as shown by `similar`.", show_default=False),
    ] = None,
    about: OfNamespace = None,
    older_than: Annotated[
        str | None, typer.Option(help="Only incidents older than this, such as 12h or 180d.", show_default=False)
    ] = None,
    yes: YesOption = False,
    store: StoreOption = None,
    operator_namespace: OperatorNamespaceOption = OPERATOR_NAMESPACE,
) -> Work:
    """Permanently delete incident history.

    Select by name, or by namespace and age. Deleted records no longer appear in monthly reports. Incident resources are
    not deleted.
    """
    if name is None and about is None and older_than is None:
        raise typer.BadParameter(
            "specify at least one of NAME, -n NAMESPACE and --older-than 180d", param_hint="--namespace"
        )
    return lambda desk: memory.delete(
        desk, memory.HistoryFilter(about, older_than, name), yes, HistoryLocation(operator_namespace, store)
    )


@command(app, "incident-commander memory stats", "incident-commander memory stats -o json")
@_on_cluster_or_store
def stats(
    store: StoreOption = None,
    operator_namespace: OperatorNamespaceOption = OPERATOR_NAMESPACE,
    output: OutputOption = Output.TABLE,
) -> Work:
    """Show history size, and Runbook and agent accuracy.

    Based on one year of records, with 95% Wilson confidence intervals.
    """
    return lambda desk: memory.print_stats(desk, HistoryLocation(operator_namespace, store), output)
