"""``investigate`` and ``ask``."""

from functools import partial
from pathlib import Path
from typing import Annotated

import typer

from incident_commander._cli.cluster_command import Work, on_cluster
from incident_commander._cli.options import (
    AlertmanagerOption,
    BundleOption,
    JaegerOption,
    NameArgument,
    NamespaceOption,
    OperatorNamespaceOption,
    Output,
    OutputOption,
    PrometheusOption,
    TempoOption,
    command,
    group,
)
from incident_commander.api.names import OPERATOR_NAMESPACE
lazy from incident_commander._cli.investigate import work
lazy from incident_commander._cli.work.gather import Addresses

app = group()


def _check_question(question: str | None) -> str | None:
    if question is not None and not 0 < len(question.strip()) <= 1000:
        raise typer.BadParameter("write a question of 1 to 1000 characters")
    return question


_Question = Annotated[
    str | None,
    typer.Argument(help="Your question; default: the root cause.", callback=_check_question, show_default=False),
]
_Models = Annotated[
    Path | None,
    typer.Option(
        envvar="INCIDENT_COMMANDER_LANGUAGE_MODELS_FILE", help="YAML file of language models.", show_default=False
    ),
]
_Transcript = Annotated[
    Path | None, typer.Option(dir_okay=False, help="Save the transcript to this file.", show_default=False)
]
_Rule = Annotated[
    Path | None, typer.Option(dir_okay=False, help="Save the cause as a draft DiagnosisRule.", show_default=False)
]


@command(
    app,
    "incident-commander investigate -n shop --models models.yaml",
    "incident-commander investigate --bundle ./incident-4711 --transcript run.json",
    "incident-commander investigate --replay run.json --draft-rule rule.yaml",
)
@partial(on_cluster, unless="bundle")
def investigate(
    ctx: typer.Context,
    question: _Question = None,
    namespace: NamespaceOption = None,
    bundle: BundleOption = None,
    models: _Models = None,
    replay: Annotated[
        Path | None, typer.Option(help="Check and show a saved transcript. Needs no model.", show_default=False)
    ] = None,
    transcript: _Transcript = None,
    draft_rule: _Rule = None,
    output: OutputOption = Output.TABLE,
    operator_namespace: OperatorNamespaceOption = OPERATOR_NAMESPACE,
    prometheus_url: PrometheusOption = None,
    alertmanager_url: AlertmanagerOption = None,
    jaeger_url: JaegerOption = None,
    tempo_url: TempoOption = None,
) -> Work:
    """Let a language model investigate (read-only).

    The model reads one namespace with your permissions. The data that it cites is shown as evidence; its sentences are
    unchecked interpretation. A cause needs cited data that is abnormal or changed, and disagreement with the engine is
    shown. Exits with 1 if there is no evidence. See `incident-commander docs investigation`.
    """
    outputs = work.Outputs(output, transcript, draft_rule)
    if replay is not None:
        if question or bundle:
            raise typer.BadParameter("cannot be combined with a question or --bundle", param_hint="--replay")
        raise typer.Exit(work.show_replay(replay, outputs))
    if bundle is not None:
        return lambda _: work.investigate_bundle(bundle, namespace, question, models, outputs)
    addresses = Addresses.from_options(ctx, prometheus_url, alertmanager_url, jaeger_url, tempo_url)
    return lambda context: work.investigate_live(
        context, None, question, models, outputs, addresses, operator_namespace
    )


@command(app, 'kubectl incident ask web-crash "why did this start at 9?" -n shop')
@on_cluster
def ask(
    ctx: typer.Context,
    name: NameArgument,
    question: _Question = None,
    namespace: NamespaceOption = None,
    models: _Models = None,
    transcript: _Transcript = None,
    draft_rule: _Rule = None,
    output: OutputOption = Output.TABLE,
    operator_namespace: OperatorNamespaceOption = OPERATOR_NAMESPACE,
    prometheus_url: PrometheusOption = None,
    jaeger_url: JaegerOption = None,
    tempo_url: TempoOption = None,
) -> Work:
    """Ask a language model about an Incident.

    Works like `investigate`, with the Incident's target and alerts, from a day before it began.
    """
    outputs = work.Outputs(output, transcript, draft_rule)
    addresses = Addresses.from_options(ctx, prometheus_url, None, jaeger_url, tempo_url)
    return lambda context: work.investigate_live(
        context, name, question, models, outputs, addresses, operator_namespace
    )
