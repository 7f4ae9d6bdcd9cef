"""``memory``: what is remembered of past Incidents, beside those of this cluster."""

from __future__ import annotations

from functools import partial
from typing import Annotated

import typer

from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.cli.cluster_command import Work, on_cluster
from incident_commander.cli.options import (
    OperatorNamespaceOption,
    Output,
    OutputOption,
    StoreOption,
    YesOption,
    command,
    group,
)

app = group("What is remembered of past Incidents: bring post-mortems, take it along, delete it.")

_kept = partial(on_cluster, unless="store")
"""What is in a file of one's own is there without a cluster."""
OfNamespace = Annotated[
    str | None, typer.Option("--namespace", "-n", help="Only what is about this namespace.", show_default=False)
]


@command(
    app,
    "incident-commander memory import post-mortems/",
    "incident-commander memory import pagerduty.json incident-io.json -n shop",
    "incident-commander memory export --context other | incident-commander memory import -",
    name="import",
)
@_kept
def import_(
    files: Annotated[
        list[str], typer.Argument(metavar="FILE...", help="Files, or folders of them; - is standard input.")
    ],
    about: Annotated[
        str, typer.Option("--namespace", "-n", help="What the entries are about that do not say it.")
    ] = "",
    store: StoreOption = None,
    operator_namespace: OperatorNamespaceOption = OPERATOR_NAMESPACE,
) -> Work:
    """Remember incidents from elsewhere, for everybody who asks this cluster.

    Post-mortems in Markdown; incidents as the APIs of PagerDuty and incident.io answer them; what `memory export`
    wrote. What was imported before is replaced. An entry that cannot be read is named, and costs no other.
    """
    from incident_commander.cli.work import memory

    return lambda desk: memory.bring(desk, files, about, memory.Place(operator_namespace, store))


@command(
    app,
    "incident-commander memory export > memory.jsonl",
    "incident-commander memory export -n shop > shop.jsonl",
)
@_kept
def export(
    about: OfNamespace = None,
    store: StoreOption = None,
    operator_namespace: OperatorNamespaceOption = OPERATOR_NAMESPACE,
) -> Work:
    """Print all that is remembered, one incident a line (JSON), to be imported elsewhere."""
    from incident_commander.cli.work import memory

    return lambda desk: memory.export(desk, about, memory.Place(operator_namespace, store))


@command(
    app,
    "incident-commander memory delete 2026-11-30-checkout",
    "incident-commander memory delete -n shop",
    "incident-commander memory delete --older-than 180d --yes",
)
@_kept
def delete(
    name: Annotated[
        str | None,
        typer.Argument(help="A single one, by its name or title, as `similar` tells them.", show_default=False),
    ] = None,
    about: OfNamespace = None,
    older_than: Annotated[
        str | None, typer.Option(help="Only what began longer ago: 12h, 180d.", show_default=False)
    ] = None,
    yes: YesOption = False,
    store: StoreOption = None,
    operator_namespace: OperatorNamespaceOption = OPERATOR_NAMESPACE,
) -> Work:
    """Forget for good: a single one, or by namespace and age.

    Records of ended Incidents too, so that reports about months no longer count them. The Incidents themselves stay.
    """
    from incident_commander.cli.work import memory

    if name is None and about is None and older_than is None:
        raise typer.BadParameter("say what: a NAME, -n NAMESPACE, --older-than 180d, or both", param_hint="--namespace")
    return lambda desk: memory.delete(
        desk, memory.Chosen(about, older_than, name), yes, memory.Place(operator_namespace, store)
    )


@command(app, "incident-commander memory stats", "incident-commander memory stats -o json")
@_kept
def stats(
    store: StoreOption = None,
    operator_namespace: OperatorNamespaceOption = OPERATOR_NAMESPACE,
    output: OutputOption = Output.TABLE,
) -> Work:
    """Tell how much is remembered, and how often each Runbook and each agent was right.

    Counted from the records of a year. The interval is Wilson's: with 95 % certainty the true share lies in it.
    """
    from incident_commander.cli.work import memory

    return lambda desk: memory.stats(desk, memory.Place(operator_namespace, store), output)
