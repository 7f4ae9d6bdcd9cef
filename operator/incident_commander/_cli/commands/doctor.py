"""``incident-commander doctor``."""

import os
import re
from dataclasses import replace
from pathlib import Path
from typing import Annotated

import typer

from incident_commander._adapters.secret_files import SecretFileError, read_secret_file
from incident_commander._cli.options import (
    ContextOption,
    KubeconfigOption,
    PageOutput,
    PageOutputOption,
    command,
    group,
)
from incident_commander.api.names import DNS_LABEL, OPERATOR_NAMESPACE
from incident_commander.api.presets import Preset
lazy from incident_commander._cli.checks.inputs import DoctorOptions
lazy from incident_commander._cli.checks.login import access_from_environment
lazy from incident_commander._cli.doctor.report import run_doctor
lazy from incident_commander._cli.work.session import get_session

app = group()

_IMAGE = r"\w[-\w.]*(:\d+)?(/[-\w.]+)*(:\w[-\w.]*)?(@sha256:[0-9a-f]{64})?", "REGISTRY/NAME:TAG or NAME@sha256:DIGEST"
_NAMESPACE = DNS_LABEL, "the name of a namespace"
_URL = (
    r"(?i)https?://([^\s/\[\]]+|\[[0-9a-f]*:[0-9a-f:]+\](:\d+)?)(/\S*)?",
    "a URL such as http://NAME.NAMESPACE.svc:PORT",
)


@command(
    app,
    "incident-commander doctor --image REGISTRY/incident-commander:0.1.0 --preset approve --write-values values.yaml",
    "incident-commander doctor -n shop",
    "incident-commander doctor --prometheus-url http://prometheus.monitoring.svc:9090",
    "incident-commander doctor --token-file alertmanager.token -o json",
    name="doctor",
)
def examine_cluster(
    ctx: typer.Context,
    namespace: Annotated[
        str, typer.Option("--namespace", "-n", help="Namespace whose outages to preview, or the operator's own.")
    ] = OPERATOR_NAMESPACE,
    gateway_url: Annotated[
        str, typer.Option(help="Gateway URL; default: the gateway Service.", show_default=False)
    ] = "",
    prometheus_url: Annotated[
        str | None, typer.Option(help="Prometheus URL; default: the operator's, or discovered.", show_default=False)
    ] = None,
    alertmanager_url: Annotated[
        str | None, typer.Option(help="Alertmanager URL; default: discovered.", show_default=False)
    ] = None,
    token_file: Annotated[
        Path | None, typer.Option(help="File with the token that Alertmanager sends.", exists=True, dir_okay=False)
    ] = None,
    output: PageOutputOption = PageOutput.TABLE,
    kubeconfig: KubeconfigOption = None,
    context: ContextOption = None,
    image: Annotated[str, typer.Option(help="Operator image for the chart values.", show_default=False)] = "",
    write_values: Annotated[
        Path | None, typer.Option(help="Before installation: write the chart values to this file.", dir_okay=False)
    ] = None,
    operator_namespace: Annotated[
        str, typer.Option(help="Namespace of the operator, if -n is ambiguous.", show_default=False)
    ] = "",
    preset: Annotated[
        Preset | None,
        typer.Option(help="Write this preset into the chart values; the chart's default is auto.", show_default=False),
    ] = None,
) -> None:
    """Check a cluster before or after installation.

    Before installation, finds Prometheus, Alertmanager, Grafana and Argo CD or Flux, and prints chart values and the
    helm install command. INCIDENT_COMMANDER_PROMETHEUS_URL is then the default for --prometheus-url.

    With -n and an application's namespace, shows each workload's policy, its alerts and what would block a fix. With
    git write-back, also shows the last check of the token and push rules, and what can be edited and paused.

    Checks versions, CRDs, RBAC, admission policies, heartbeats, keys, clock skew, the gateway and its token,
    Prometheus, kube-state-metrics, the Alertmanager route, the console and language models, and suggests a fix for each
    problem. Read-only. Exits with 1 if any check is FAIL or UNKNOWN.

    In-cluster URLs (http://prometheus.monitoring.svc:9090) also work from a workstation, through the API server proxy.
    If Prometheus is unreachable, doctor reports whether the operator's queries succeed. It uses the operator's
    Prometheus credentials unless you set INCIDENT_COMMANDER_PROMETHEUS_TOKEN_FILE, _CA_FILE, _HEADERS or _HEADERS_FILE.
    """
    variable = "INCIDENT_COMMANDER_PROMETHEUS_URL"
    environment_url = None if prometheus_url else os.environ.get(variable)
    for option, value, (pattern, example) in (
        ("--image", image, _IMAGE),
        ("--namespace", namespace, _NAMESPACE),
        ("--operator-namespace", operator_namespace, _NAMESPACE),
        ("--prometheus-url", prometheus_url, _URL),
        (variable, environment_url, _URL),
        ("--alertmanager-url", alertmanager_url, _URL),
    ):
        if value and not re.fullmatch(pattern, value, re.ASCII):
            raise typer.BadParameter(f"expected {example}", param_hint=option)
    try:
        token = read_secret_file(token_file, allow_empty=True) if token_file is not None else None
    except SecretFileError as error:
        raise typer.BadParameter(str(error), param_hint="--token-file") from None
    options = DoctorOptions(
        namespace, gateway_url, prometheus_url, alertmanager_url, token, access_from_environment(), image, write_values
    )
    options = replace(options, environment_prometheus_url=environment_url, preset=preset)
    if operator_namespace:
        previewed = "" if namespace in (OPERATOR_NAMESPACE, operator_namespace) else namespace
        options = replace(options, namespace=operator_namespace, workload_namespace=previewed)
    raise typer.Exit(run_doctor(options, kubeconfig, context, output, get_session(ctx)))
