"""Settings of the processes: from the environment (``INCIDENT_COMMANDER_*``), overridden by command-line options.

Limits on fixes are fields of a RemediationPolicy: ``api/policy.py``.
"""

import re
import socket
from collections.abc import Mapping
from dataclasses import dataclass, field, fields
from pathlib import Path
from typing import Any

from incident_commander.api.custom_fields import NO_CUSTOM_FIELDS, CustomFields, parse_custom_fields
from incident_commander.api.disabled_actions import DISABLED_ACTIONS
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.api.plan import ActionName
from incident_commander.api.presets import Preset
from incident_commander.errors import ConfigurationError
from incident_commander.log_level import LogLevel

PREFIX = "INCIDENT_COMMANDER_"
_DESTINATION_STEP = f"add a destination of type webhook or slack to {PREFIX}NOTIFY_DESTINATIONS_FILE"
_DETECTION_STEP = "to turn detection off, set detection: Alerts in a RemediationPolicy"
_REMOVED = {
    "CHANGES": "the change journal is always on",
    "DETECTOR_CHANGE_ANALYSIS": _DETECTION_STEP,
    "DETECTOR_ENABLED": _DETECTION_STEP,
    "DETECTOR_HELM_RELEASES": "the coordinator reads a release's state from kube-state-metrics",
    "DETECTOR_HELM_TIMEOUT_SECONDS": f"set {PREFIX}HELM_TIMEOUT_SECONDS for the coordinator",
    "DETECTOR_RELEASE_ANALYSIS": _DETECTION_STEP,
    "EXECUTOR_READ_ONLY": f"if it was true, set {PREFIX}PRESET=observe",
    "FIX_PROPOSALS": "to accept no proposed fix, bind no user to the ClusterRole incident-proposer",
    "NOTIFY_FORMAT": _DESTINATION_STEP,
    "NOTIFY_TOKEN_FILE": f"{_DESTINATION_STEP}, with tokenFile",
    "NOTIFY_URL": f"{_DESTINATION_STEP}, with url",
    "NOTIFY_URL_FILE": f"{_DESTINATION_STEP}, with urlFile",
}
"""The variables that stop a process, each with the step to take. Ignoring one could lose pages or lift a limit."""


@dataclass(frozen=True, slots=True)
class Address:
    """A listen address."""

    host: str
    port: int

    @classmethod
    def parse(cls, text: str, setting: str) -> Address:
        """Parse ``host:port``, or ``:port`` for all interfaces. Raises ``ConfigurationError``."""
        host, colon, port = text.rpartition(":")
        if not colon or not port.isdigit() or int(port) > 65535:
            raise ConfigurationError(f"{PREFIX}{setting} is {text!r}; it must be HOST:PORT, for example 0.0.0.0:8080")
        return cls(host.strip("[]") or "0.0.0.0", int(port))


@dataclass(frozen=True, slots=True)
class Settings:
    """Process settings, with defaults for the chart's pods. Each docstring starts with the variable's name."""

    kubeconfig: str | None = None
    """KUBECONFIG: Path to a kubeconfig.

    Defaults to ``$KUBECONFIG``, the pod's ServiceAccount or ``~/.kube/config``.
    """
    context: str | None = None
    """CONTEXT: The kubeconfig context. Defaults to the current context."""
    namespace: str = OPERATOR_NAMESPACE
    """NAMESPACE: The operator's namespace, which holds its Leases and Incidents about cluster-scoped objects."""
    cluster_labels: Mapping[str, str] = field(default_factory=dict)
    """CLUSTER_LABELS: Labels that identify this cluster in a shared Alertmanager or Prometheus (Thanos, Mimir,
    VictoriaMetrics), such as ``cluster=east,region=eu``.

    Alerts and series of other clusters are ignored. If unset, nothing is filtered.
    """
    prometheus_url: str | None = None
    """PROMETHEUS_URL: The Prometheus that the coordinator, the agents and the detector query.

    If unset, the evidence has no metrics or alert states, and the detector judges no release, change or queue.
    """
    prometheus_token_file: Path | None = None
    """PROMETHEUS_TOKEN_FILE: File with a bearer token for Prometheus, read on each request."""
    prometheus_ca_file: Path | None = None
    """PROMETHEUS_CA_FILE: The CA (PEM) that signed the Prometheus certificate. Defaults to the public CAs."""
    prometheus_headers: Mapping[str, str] = field(default_factory=dict)
    """PROMETHEUS_HEADERS: Comma-separated request headers, such as ``X-Scope-OrgID=team-a`` for a Mimir tenant."""
    prometheus_headers_file: Path | None = None
    """PROMETHEUS_HEADERS_FILE: File with sensitive headers, one ``Name: value`` per line, read on each request."""
    prometheus_sigv4_region: str | None = field(default=None, kw_only=True)
    """PROMETHEUS_SIGV4_REGION: The AWS Region of an Amazon Managed Prometheus workspace.

    If set, requests to the workspace and its Alertmanager are signed with the default AWS credentials.
    """
    prometheus_shared: bool = True
    """PROMETHEUS_SHARED: Filter every query by CLUSTER_LABELS.

    Set to ``false`` if Prometheus serves only this cluster and uses them only as external labels.
    """
    agent_name: str | None = None
    """AGENT_NAME: Name of the agent's Agent resource. Defaults to its role."""
    key_file: Path | None = None
    """KEY_FILE: The agent's signing key (PEM)."""
    keys_dir: Path | None = None
    """KEYS_DIR: For ``run --all``: a folder with one ``<agent>.pem`` for each agent."""
    preset: Preset = Preset.AUTO
    """PRESET: The chart value ``preset``.

    Under ``observe``, FixProposals are refused and a policy's status reports that the executor cannot write. The
    chart's RBAC and admission policies enforce the rest.
    """
    disabled_actions: frozenset[ActionName] = DISABLED_ACTIONS
    """DISABLED_ACTIONS: Comma-separated actions that are never proposed or executed. An empty value enables all.

    Use the same value for the coordinator, executor and agents. The chart derives it from ``actions``.
    """
    changes_resources: tuple[str, ...] = ()
    """CHANGES_RESOURCES: Additional resources for the detection and verification agents to record, as comma-separated
    ``plural.group``: ``certificates.cert-manager.io,secrets``.

    For Secrets, only the author and time are recorded.
    """
    gateway_bind: Address = Address("127.0.0.1", 8080)
    """GATEWAY_BIND: The gateway's listen address for alerts, health checks and metrics; ``0.0.0.0:8080`` in a pod."""
    gateway_tls_cert_file: Path | None = None
    """GATEWAY_TLS_CERT_FILE: The gateway's certificate chain (PEM). Enables HTTPS and is reloaded when it changes."""
    gateway_tls_key_file: Path | None = None
    """GATEWAY_TLS_KEY_FILE: The gateway's TLS private key (PEM)."""
    gateway_tokens: bool = True
    """GATEWAY_AUTHENTICATION: ``TokenReview``, or ``None`` to accept unauthenticated alerts (loopback addresses
    only).
    """
    keep_days: int = 30
    """KEEP_DAYS: Days for which the coordinator retains finished Incidents; 0 means unlimited."""
    keep_count: int = 2000
    """KEEP_COUNT: Maximum number of finished Incidents that the coordinator retains; 0 means unlimited.

    Incidents labelled ``incidentcommander.io/keep=true`` are neither counted nor deleted.
    """
    notify_destinations_file: Path | None = None
    """NOTIFY_DESTINATIONS_FILE: YAML file of notification destinations, as ``NAME: {type: slack, ...}``.

    The coordinator reads it at startup.
    """
    notify_people_file: Path | None = None
    """NOTIFY_PEOPLE_FILE: YAML file of users who may make decisions with chat buttons, as ``[{user: ann@example.com,
    slack: T012/U034}]``.

    The coordinator reads it on each click.
    """
    notify_links: Mapping[str, str] = field(default_factory=dict)
    """NOTIFY_LINKS: Comma-separated links that the coordinator adds to notifications, as
    ``Dashboard=https://grafana.example/d/1?ns={namespace}``.

    ``{namespace}``, ``{name}``, ``{kind}``, ``{target}``, ``{alert}`` and ``{runbook}`` are filled in from the
    Incident.
    """
    console_url: str | None = field(default=None, kw_only=True)
    """CONSOLE_URL: The web console's external URL, such as ``https://incidents.example.com``.

    If it is set on the coordinator, notifications link to the Incident's page.
    """
    alertmanager_url: str | None = field(default=None, kw_only=True, repr=False)
    """ALERTMANAGER_URL: The Alertmanager from which silences are read. Without it, silences pause neither paging nor
    detection."""
    alert_polling_url: str | None = field(default=None, kw_only=True, repr=False)
    """ALERT_POLLING_URL: The Alertmanager that the gateway polls for alerts, or its replicas, comma-separated."""
    alert_polling_matchers: str | None = field(default=None, kw_only=True)
    """ALERT_POLLING_MATCHERS: Matchers that a polled alert must all satisfy, one per line, such as ``team="shop"``."""
    jaeger_url: str | None = field(default=None, kw_only=True, repr=False)
    """JAEGER_URL: The Jaeger query service from which the diagnosis reads traces."""
    tempo_url: str | None = field(default=None, kw_only=True, repr=False)
    """TEMPO_URL: The Tempo query frontend from which the diagnosis reads traces, instead of Jaeger."""
    traces_headers_file: Path | None = field(default=None, kw_only=True)
    """TRACES_HEADERS_FILE: File with credentials and tenant headers for the trace store, one ``Name: value`` a line."""
    traces_ca_file: Path | None = field(default=None, kw_only=True)
    """TRACES_CA_FILE: The trace store's CA (PEM). Defaults to the public CAs."""
    traces_namespace: str | None = field(default=None, kw_only=True)
    """TRACES_NAMESPACE: The namespace of spans without ``k8s.namespace.name``, if only one uses the trace store."""
    memory_store: Path | None = None
    """MEMORY_STORE: A local store of past incidents, or a YAML file that describes a service. The coordinator searches
    it for each Incident."""
    language_models_file: Path | None = None
    """LANGUAGE_MODELS_FILE: YAML file of language models and their budgets.

    The coordinator reads it at startup. If unset, no model is called.
    """
    log_store_file: Path | None = field(default=None, kw_only=True)
    """LOG_STORE_FILE: YAML file that describes a log store, as ``{type: loki, url: ...}``.

    Diagnosis and investigations then also read the logs of deleted pods and from before the onset.
    """
    investigator_url: str | None = field(default=None, kw_only=True)
    """INVESTIGATOR_URL: The investigator to which the coordinator and the console send questions."""
    investigator_token_file: Path | None = field(default=None, kw_only=True)
    """INVESTIGATOR_TOKEN_FILE: File with a token for the audience ``incident-commander-investigator``."""
    investigate_automatically: bool = field(default=True, kw_only=True)
    """INVESTIGATE_AUTOMATICALLY: Set to ``false`` to use the investigator only for users' questions."""
    investigator_proposes: bool = field(default=False, kw_only=True)
    """INVESTIGATOR_PROPOSES: Let automatic investigations propose fixes. Set it for coordinator and investigator."""
    investigator_second_opinion: bool = field(default=False, kw_only=True)
    """INVESTIGATOR_SECOND_OPINION: Also investigate while a rule's unproven plan awaits approval."""
    investigator_reads_shared: bool = field(default=False, kw_only=True)
    """INVESTIGATOR_READS_SHARED: Let automatic investigations read the recorded changes of shared objects."""
    investigation_seconds: int = field(default=210, kw_only=True)
    """INVESTIGATION_SECONDS: Time limit of one investigation. Raising it also raises the 60 s for each request."""
    audit_sinks_file: Path | None = None
    """AUDIT_SINKS_FILE: YAML file of audit sinks, as ``NAME: {type: postgresql, ...}``.

    The coordinator reads it at startup. If unset, the audit trail exists only in the Incidents.
    """
    scanner_file: Path | None = field(default=None, kw_only=True)
    """SCANNER_FILE: YAML file with the scanner's namespaces, series, horizon and query budget."""
    scanner_gateway_url: str | None = field(default=None, kw_only=True)
    """SCANNER_GATEWAY_URL: The gateway to which the scanner submits predictions, and the detector alerts."""
    scanner_token_file: Path | None = field(default=None, kw_only=True)
    """SCANNER_TOKEN_FILE: File with the token of the scanner's or detector's ServiceAccount."""
    scanner_ca_file: Path | None = field(default=None, kw_only=True)
    """SCANNER_CA_FILE: The gateway's certificate or its CA (PEM). Defaults to the public CAs."""
    helm_timeout_seconds: int = field(default=300, kw_only=True)
    """HELM_TIMEOUT_SECONDS: How long a fix waits for a Helm upgrade whose state Prometheus does not show."""
    gitops_repositories: str | None = field(default=None, kw_only=True)
    """GITOPS_REPOSITORIES: JSON list of the repositories that the executor may use, each with its namespaces."""
    gitops_credentials_dir: Path | None = field(default=None, kw_only=True)
    """GITOPS_CREDENTIALS_DIR: Directory with one subdirectory of forge credentials per ``credentials`` name."""
    gitops_renderer_url: str | None = field(default=None, kw_only=True)
    """GITOPS_RENDERER_URL: The renderer process, which runs Helm and Kustomize for the executor.

    If unset, ``run --all`` uses the ``helm`` and ``kustomize`` on its ``PATH``, if any, and fetches no charts or bases.
    """
    gitops_argo_namespace: str = field(default="argocd", kw_only=True)
    """GITOPS_ARGO_NAMESPACE: The namespace of Argo CD's control plane."""
    gitops_max_pause_seconds: int = field(default=14400, kw_only=True)
    """GITOPS_MAX_PAUSE_SECONDS: How long GitOps reconciliation may stay paused before on-call is paged."""
    health_bind: Address = Address("0.0.0.0", 8081)
    """HEALTH_BIND: Listen address for ``/healthz``, ``/readyz`` and ``/metrics`` in every process except the gateway.

    Processes on the same host need different addresses.
    """
    log_level: LogLevel = LogLevel.INFO
    """LOG_LEVEL: One of ``debug``, ``info``, ``warning`` or ``error``."""
    workers: int = 8
    """WORKERS: Number of Incidents that a component reconciles concurrently."""
    identity: str = ""
    """IDENTITY: Holder identity for leader election. Defaults to the hostname, which is the pod name."""
    custom_fields: CustomFields = NO_CUSTOM_FIELDS
    """CUSTOM_RESOURCE_FIELDS: The chart value ``customResourceFields`` as JSON, for the executor and the agents."""
    revert_objects: bool = True
    """REVERT_OBJECTS: The chart value ``executor.revertObjects``, for the executor and the agents."""
    changes_store_emails: bool = False
    """CHANGES_STORE_EMAILS: Whether the detection and verification agents store e-mail addresses in the change journal,
    so that a restore includes them. The chart value is ``changes.storeEmails``.
    """

    @classmethod
    def from_environment(cls, environment: Mapping[str, str]) -> Settings:
        """Load the settings. Raises ``ConfigurationError`` with the setting, its value and the valid values."""

        def text(name: str) -> str | None:
            return environment.get(PREFIX + name) or None

        def one_of(name: str, *choices: str) -> str:
            value = text(name) or choices[0]
            if value not in choices:
                raise ConfigurationError(f"{PREFIX}{name} is {value!r}; it must be {' or '.join(choices)}")
            return value

        if steps := [f"{PREFIX}{name} ({step})" for name, step in _REMOVED.items() if text(name)]:
            raise ConfigurationError(f"these settings no longer exist; take each step and unset it: {'; '.join(steps)}")
        level = text("LOG_LEVEL") or LogLevel.INFO.value
        if level.lower() not in list(LogLevel):
            raise ConfigurationError(f"{PREFIX}LOG_LEVEL is {level!r}; it must be one of {', '.join(LogLevel)}")
        workers = text("WORKERS") or "8"
        if not workers.isdigit() or not 1 <= int(workers) <= 256:
            raise ConfigurationError(f"{PREFIX}WORKERS is {workers!r}; it must be a number from 1 to 256")
        authentication = one_of("GATEWAY_AUTHENTICATION", "TokenReview", "None")
        if (text("GATEWAY_TLS_CERT_FILE") is None) != (text("GATEWAY_TLS_KEY_FILE") is None):
            raise ConfigurationError(
                f"{PREFIX}GATEWAY_TLS_CERT_FILE and {PREFIX}GATEWAY_TLS_KEY_FILE: one of them is set; set both, or none"
            )
        disabled = environment.get(f"{PREFIX}DISABLED_ACTIONS")
        # Optional settings are used without validation.
        optional: dict[str, Any] = {
            setting.name: text(setting.name.upper()) for setting in fields(cls) if setting.default is None
        }
        paths = {name: Path(value) for name, value in optional.items() if value and name.endswith(("_file", "_dir"))}
        optional |= paths
        return cls(
            **optional,
            namespace=text("NAMESPACE") or OPERATOR_NAMESPACE,
            cluster_labels=_parse_pairs("CLUSTER_LABELS", text("CLUSTER_LABELS"), "cluster=east,region=eu"),
            prometheus_headers=_parse_pairs("PROMETHEUS_HEADERS", text("PROMETHEUS_HEADERS"), "X-Scope-OrgID=team-a"),
            prometheus_shared=one_of("PROMETHEUS_SHARED", "true", "false") == "true",
            preset=Preset(one_of("PRESET", Preset.AUTO, Preset.APPROVE, Preset.OBSERVE)),
            disabled_actions=DISABLED_ACTIONS if disabled is None else _parse_actions(disabled),
            custom_fields=_parse_custom_fields(text("CUSTOM_RESOURCE_FIELDS") or ""),
            revert_objects=one_of("REVERT_OBJECTS", "true", "false") == "true",
            investigate_automatically=one_of("INVESTIGATE_AUTOMATICALLY", "true", "false") == "true",
            investigator_proposes=one_of("INVESTIGATOR_PROPOSES", "false", "true") == "true",
            investigator_second_opinion=one_of("INVESTIGATOR_SECOND_OPINION", "false", "true") == "true",
            investigator_reads_shared=one_of("INVESTIGATOR_READS_SHARED", "false", "true") == "true",
            investigation_seconds=_parse_seconds("INVESTIGATION_SECONDS", text("INVESTIGATION_SECONDS") or "210"),
            changes_store_emails=one_of("CHANGES_STORE_EMAILS", "false", "true") == "true",
            changes_resources=_parse_resources(text("CHANGES_RESOURCES") or ""),
            gateway_bind=Address.parse(text("GATEWAY_BIND") or "127.0.0.1:8080", "GATEWAY_BIND"),
            gateway_tokens=authentication == "TokenReview",
            keep_days=_parse_limit("KEEP_DAYS", text("KEEP_DAYS") or "30"),
            keep_count=_parse_limit("KEEP_COUNT", text("KEEP_COUNT") or "2000"),
            gitops_argo_namespace=text("GITOPS_ARGO_NAMESPACE") or "argocd",
            gitops_max_pause_seconds=_parse_seconds(
                "GITOPS_MAX_PAUSE_SECONDS", text("GITOPS_MAX_PAUSE_SECONDS") or "14400"
            ),
            helm_timeout_seconds=_parse_seconds("HELM_TIMEOUT_SECONDS", text("HELM_TIMEOUT_SECONDS") or "300"),
            notify_links=_build_console_link(text("CONSOLE_URL"))
            | _parse_pairs("NOTIFY_LINKS", text("NOTIFY_LINKS"), "Dashboard=https://grafana.example/d/1"),
            health_bind=Address.parse(text("HEALTH_BIND") or "0.0.0.0:8081", "HEALTH_BIND"),
            log_level=LogLevel(level.lower()),
            workers=int(workers),
            identity=text("IDENTITY") or socket.gethostname(),
        )


def _build_console_link(url: str | None) -> dict[str, str]:
    """Return the notification link to the Incident page, if there is a console. Raises ``ConfigurationError``."""
    if url is None:
        return {}
    if not re.fullmatch(r"https?://[\w.:\[\]-]+(/[\w-]+)*/?", url):
        raise ConfigurationError(
            f"{PREFIX}CONSOLE_URL must be a URL without a query or credentials, such as https://incidents.example.com"
        )
    return {"Console": f"{url.rstrip('/')}/incidents/{{namespace}}/{{name}}"}


def _parse_actions(text: str) -> frozenset[ActionName]:
    """Parse action names. Raises ``ConfigurationError`` for unknown ones, since a typo would disable nothing."""
    names = [name.strip() for name in text.split(",") if name.strip()]
    unknown = [name for name in names if name not in list(ActionName)]
    if unknown:
        raise ConfigurationError(
            f"{PREFIX}DISABLED_ACTIONS names {', '.join(unknown)}; actions are {', '.join(ActionName)}"
        )
    return frozenset(ActionName(name) for name in names)


def _parse_custom_fields(text: str) -> CustomFields:
    try:
        return parse_custom_fields(text)
    except ValueError as error:
        raise ConfigurationError(f"{PREFIX}CUSTOM_RESOURCE_FIELDS: {error}") from error


def _parse_resources(text: str) -> tuple[str, ...]:
    """Parse comma-separated ``plural.group`` names. Raises ``ConfigurationError``."""
    resources = tuple(name.strip() for name in text.split(",") if name.strip())
    if invalid := [name for name in resources if not re.fullmatch(r"[a-z0-9]+(\.[a-z0-9-]+)*", name)]:
        raise ConfigurationError(
            f"{PREFIX}CHANGES_RESOURCES names {', '.join(invalid)}; write plural.group as in `kubectl api-resources`, "
            "for example certificates.cert-manager.io"
        )
    return resources


def _parse_limit(setting: str, value: str) -> int:
    """Parse a non-negative integer limit, where 0 means unlimited. Raises ``ConfigurationError``."""
    if not (value.isascii() and value.isdigit() and len(value) < 8):
        raise ConfigurationError(f"{PREFIX}{setting} is {value!r}; it must be a whole number, or 0 for no limit")
    return int(value)


def _parse_seconds(setting: str, value: str) -> int:
    """Parse a positive duration. Raises ``ConfigurationError``."""
    if not re.fullmatch(r"[1-9][0-9]{0,6}", value):
        raise ConfigurationError(f"{PREFIX}{setting} is {value!r}; it must be a positive whole number of seconds")
    return int(value)


def _parse_pairs(setting: str, text: str | None, example: str) -> dict[str, str]:
    """Parse comma-separated ``name=value`` pairs. Raises ``ConfigurationError``."""
    pairs: dict[str, str] = {}
    for pair in filter(None, (part.strip() for part in (text or "").split(","))):
        name, _, value = (part.strip() for part in pair.partition("="))
        if not name or not value or name in pairs:
            raise ConfigurationError(
                f"{PREFIX}{setting} is {text!r}; it must be name=value pairs with unique names, for example {example}"
            )
        pairs[name] = value
    return pairs
