"""``incident-commander diagnose``."""

from __future__ import annotations

import itertools
from pathlib import Path
from typing import Annotated

import typer

from incident_commander.cli.cluster_command import Work, on_cluster
from incident_commander.cli.options import (
    AlertmanagerOption,
    Drawing,
    Form,
    NamespaceOption,
    PrometheusOption,
    command,
    group,
)

_BUNDLE = "bundle"


app = group()


@command(
    app,
    "incident-commander diagnose -n shop",
    "incident-commander diagnose -n shop deployment/web",
    "incident-commander diagnose bundle ./incident-4711",
    "incident-commander diagnose bundle ./incident-4711 -o markdown",
    "kubectl describe pod web-1 | incident-commander diagnose -",
    "incident-commander diagnose describe.txt web.log",
    "incident-commander diagnose -n shop --graph dot | dot -Tsvg > shop.svg",
)
@on_cluster
def diagnose(
    ctx: typer.Context,
    what: Annotated[
        list[str] | None,
        typer.Argument(
            help="A workload, Service, claim or node; the word bundle and a folder; or files with logs and outputs of "
            "kubectl, - for standard input. Default: the whole namespace.",
            metavar="[KIND/NAME | bundle DIR [KIND/NAME] | FILE... [KIND/NAME]]",
            show_default=False,
        ),
    ] = None,
    namespace: NamespaceOption = None,
    output: Annotated[Form, typer.Option("--output", "-o", help="How to print.")] = Form.TEXT,
    graph: Annotated[
        Drawing | None,
        typer.Option(help="Draw the topology instead of printing the diagnosis.", show_default=False),
    ] = None,
    prometheus_url: PrometheusOption = None,
    alertmanager_url: AlertmanagerOption = None,
) -> Work:
    """Name the cause of an incident, and why.

    On a live namespace; or without any cluster, on a bundle (see `bundle --help`), or on what people paste: logs, and
    what kubectl describe, get and events print, one after the other. Nothing is written. One screen has the verdict,
    what the program itself says, what to do, and the evidence. -o wide shows all of it, with series, alerts, the
    timeline, and what was ruled out or could not be seen; the shape of -o json is in
    docs/reference/diagnosisreport.md.
    Exits with 0 when a cause is named or all is well, and with 1 when that is unknown or inconclusive.
    """
    from incident_commander.cli.diagnose import work
    from incident_commander.cli.work.gather import Addresses
    from incident_commander.cli.work.session import session_of

    words = what or []
    if graph is not None and output not in (Form.TEXT, Form.WIDE):
        raise typer.BadParameter(f"draws, and -o {output} prints the diagnosis: give one of them", param_hint="--graph")
    if words and words[0] == _BUNDLE:
        if len(words) < 2 or not words[1]:
            raise typer.BadParameter("give one folder: diagnose bundle DIR [KIND/NAME]", param_hint="DIR")
        if len(words) > 3:
            more = " ".join(words[3:])
            raise typer.BadParameter(f"one target at a time: {words[2]}, and then {more!r}", param_hint="KIND/NAME")
        about = words[2] if len(words) > 2 else None
        raise typer.Exit(
            work.diagnose_folder(Path(words[1]), about, namespace, graph or output, session_of(ctx).program)
        )
    texts = list(itertools.takewhile(work.is_text, words))
    if texts:
        if len(words) > len(texts) + 1:
            raise typer.BadParameter(
                f"no file, nor one KIND/NAME: {' '.join(words[len(texts) :])!r}", param_hint="FILE"
            )
        about = words[len(texts)] if len(words) > len(texts) else None
        raise typer.Exit(work.diagnose_pasted(texts, about, namespace, graph or output, session_of(ctx).program))
    if words and work.is_folder(words[0]):
        advice = " ".join(("diagnose", _BUNDLE, *words))
        raise typer.BadParameter(f"{words[0]} is a folder; for a bundle, write: {advice}", param_hint="KIND/NAME")
    if len(words) > 1:
        raise typer.BadParameter(f"one KIND/NAME, or bundle DIR; found {' '.join(words)!r}", param_hint="KIND/NAME")
    target, addresses = words[0] if words else None, Addresses.given(ctx, prometheus_url, alertmanager_url)
    return lambda desk: work.diagnose_live(desk, target, addresses, graph or output)
