"""Settings of the processes: from the environment (``INCIDENT_COMMANDER_*``), overridden by command-line options.

Limits on fixes are fields of a RemediationPolicy: ``api/policy.py``.
"""

from __future__ import annotations

import re
import socket
from collections.abc import Mapping
from dataclasses import dataclass, field, fields
from pathlib import Path
from typing import Any

from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.api.plan import ActionName
from incident_commander.errors import ConfigurationError
from incident_commander.log_level import LogLevel

PREFIX = "INCIDENT_COMMANDER_"


@dataclass(frozen=True, slots=True)
class Address:
    """Where a server listens."""

    host: str
    port: int

    @classmethod
    def parse(cls, text: str, setting: str) -> Address:
        """``host:port`` or ``:port`` (all addresses). Raises ``ConfigurationError``."""
        host, colon, port = text.rpartition(":")
        if not colon or not port.isdigit() or int(port) > 65535:
            raise ConfigurationError(f"{PREFIX}{setting} is {text!r}; it must be HOST:PORT, for example 0.0.0.0:8080")
        return cls(host.strip("[]") or "0.0.0.0", int(port))


@dataclass(frozen=True, slots=True)
class Settings:
    """All of them, with the defaults that suit a pod of the chart; each is documented where it is read from."""

    kubeconfig: str | None = None
    """KUBECONFIG: File with the API server's address; without it ``$KUBECONFIG``, the pod's ServiceAccount, or
    ``~/.kube/config``."""
    context: str | None = None
    """CONTEXT: Context of the kubeconfig; without it the current one."""
    namespace: str = OPERATOR_NAMESPACE
    """NAMESPACE: Where the operator lives: its Leases, and Incidents about cluster-level objects."""
    cluster_labels: Mapping[str, str] = field(default_factory=dict)
    """CLUSTER_LABELS: Where several clusters share an Alertmanager or a Prometheus (Thanos, Mimir, VictoriaMetrics):
    the labels by which alerts and series of this one are known, such as ``cluster=east,region=eu``. Those of other
    clusters are left alone. Without it all are taken for this cluster's."""
    prometheus_url: str | None = None
    """PROMETHEUS_URL: Of the coordinator and the agents. Without it metrics and alert states are gaps in the
    evidence."""
    prometheus_token_file: Path | None = None
    """PROMETHEUS_TOKEN_FILE: Of the same: bearer token for Prometheus, read for each request."""
    prometheus_ca_file: Path | None = None
    """PROMETHEUS_CA_FILE: Of the same: the CA (PEM) that signed Prometheus' certificate; without it the public ones
    count."""
    prometheus_headers: Mapping[str, str] = field(default_factory=dict)
    """PROMETHEUS_HEADERS: Of the same: headers that it wants, such as ``X-Scope-OrgID=team-a`` for Mimir's tenant;
    several are separated by commas."""
    prometheus_headers_file: Path | None = None
    """PROMETHEUS_HEADERS_FILE: Of the same: a file with one ``Name: value`` a line, for headers that are secret; read
    for each request."""
    prometheus_shared: bool = True
    """PROMETHEUS_SHARED: Of the same, where CLUSTER_LABELS are set: ``false`` for a Prometheus of this cluster alone,
    which adds them only to what it sends away; else every query asks for series with these labels."""
    agent_name: str | None = None
    """AGENT_NAME: Name of the Agent resource that an agent speaks as; without it its role."""
    key_file: Path | None = None
    """KEY_FILE: The agent's signing key (PEM)."""
    keys_dir: Path | None = None
    """KEYS_DIR: For ``run --all``: a folder with one ``<agent>.pem`` for each agent."""
    disabled_actions: frozenset[ActionName] = frozenset()
    """DISABLED_ACTIONS: Actions that are never proposed and never done, separated by commas: told to the coordinator,
    the executor and the agents alike. The chart sets it for those that its ``actions`` do not enable."""
    changes: bool = True
    """CHANGES: Of the agents and the executor: ``false`` where no journal of changes is kept."""
    changes_resources: tuple[str, ...] = ()
    """CHANGES_RESOURCES: Of the agents detection and verification: what is remembered beside the usual kinds, as
    ``plural.group`` and separated by commas: ``certificates.cert-manager.io,secrets``. Of Secrets only who
    changed them, and when."""
    gateway_bind: Address = Address("127.0.0.1", 8080)
    """GATEWAY_BIND: Where alerts are received; ``0.0.0.0:8080`` in a pod. Serves the gateway's own health and
    metrics, too."""
    gateway_tls_cert_file: Path | None = None
    """GATEWAY_TLS_CERT_FILE: Of the gateway: certificate chain (PEM); alerts are then received by HTTPS. Read again
    when it changes."""
    gateway_tls_key_file: Path | None = None
    """GATEWAY_TLS_KEY_FILE: Its private key (PEM)."""
    gateway_tokens: bool = True
    """GATEWAY_AUTHENTICATION: ``TokenReview``, or ``None``, which takes alerts from everybody (on a loopback address
    only)."""
    keep_days: int = 30
    """KEEP_DAYS: Of the coordinator: for how many days Incidents that have ended are kept; 0: for ever."""
    keep_count: int = 2000
    """KEEP_COUNT: Of the same: how many of them at most; 0: any number. Those labelled
    ``incidentcommander.io/keep=true`` stay, and do not count."""
    notify_url: str | None = None
    """NOTIFY_URL: Of the coordinator: a webhook that is POSTed to when a plan waits for approval, and when an
    Incident ends as Escalated or Recommended. At least once: a message that comes again has the same
    ``Idempotency-Key``. ``incident_commander_notifications_total`` counts what could not be sent."""
    notify_url_file: Path | None = None
    """NOTIFY_URL_FILE: File that holds that address, where it is a secret; read for each message."""
    notify_format: str = "JSON"
    """NOTIFY_FORMAT: ``JSON``, or ``Slack`` for Slack-compatible incoming webhooks."""
    notify_token_file: Path | None = None
    """NOTIFY_TOKEN_FILE: Bearer token for that webhook, read for each message."""
    notify_destinations_file: Path | None = None
    """NOTIFY_DESTINATIONS_FILE: Of the coordinator: YAML with more destinations of messages, each as
    ``NAME: {type: slack, ...}``; read at the start."""
    notify_people_file: Path | None = None
    """NOTIFY_PEOPLE_FILE: Of the coordinator: YAML with who may decide by buttons in a chat, as
    ``[{user: ann@example.com, slack: T012/U034}]``; read for each press."""
    notify_links: Mapping[str, str] = field(default_factory=dict)
    """NOTIFY_LINKS: Of the same: where messages lead to, as ``Dashboard=https://grafana.example/d/1?ns={namespace}``;
    several are separated by commas. ``{namespace}``, ``{name}``, ``{kind}``, ``{target}``, ``{alert}`` and
    ``{runbook}`` are those of the Incident."""
    alertmanager_url: str | None = field(default=None, kw_only=True, repr=False)
    """ALERTMANAGER_URL: The Alertmanager from which the coordinator reads silences. Without it, silences do not pause
    paging."""
    language_models_file: Path | None = None
    """LANGUAGE_MODELS_FILE: Of the coordinator: YAML with the language models that may explain Incidents, and what they
    may cost; read at the start. Without it none is asked."""
    audit_sinks_file: Path | None = None
    """AUDIT_SINKS_FILE: Of the coordinator: YAML with where the record of what happened is kept, each as
    ``NAME: {type: postgresql, ...}``; read at the start. Without it the Incidents alone have it."""
    health_bind: Address = Address("0.0.0.0", 8081)
    """HEALTH_BIND: ``/healthz``, ``/readyz`` and ``/metrics`` of every process but the gateway, which has its own.
    One each where processes share a host."""
    log_level: LogLevel = LogLevel.INFO
    """LOG_LEVEL: How much is logged: ``debug``, ``info``, ``warning`` or ``error``."""
    workers: int = 8
    """WORKERS: Incidents that one component works on at the same time."""
    identity: str = ""
    """IDENTITY: Holder in Leases; without it the host's name, which is the pod's."""

    @classmethod
    def from_environment(cls, environment: Mapping[str, str]) -> Settings:
        """Raises ``ConfigurationError`` that names the setting, what was found, and what would do."""

        def text(name: str) -> str | None:
            return environment.get(PREFIX + name) or None

        def one_of(name: str, *known: str) -> str:
            found = text(name) or known[0]
            if found not in known:
                raise ConfigurationError(f"{PREFIX}{name} is {found!r}; it must be {' or '.join(known)}")
            return found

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
        shared, notify = one_of("PROMETHEUS_SHARED", "true", "false"), one_of("NOTIFY_FORMAT", "JSON", "Slack")
        if text("NOTIFY_URL") and text("NOTIFY_URL_FILE"):
            raise ConfigurationError(f"{PREFIX}NOTIFY_URL and {PREFIX}NOTIFY_URL_FILE are both set; set one of them")
        # Those without a default are taken as they are written.
        given: dict[str, Any] = {one.name: text(one.name.upper()) for one in fields(cls) if one.default is None}
        paths = {name: Path(found) for name, found in given.items() if found and name.endswith(("_file", "_dir"))}
        return cls(
            **given | paths,
            namespace=text("NAMESPACE") or OPERATOR_NAMESPACE,
            cluster_labels=_pairs("CLUSTER_LABELS", text("CLUSTER_LABELS"), "cluster=east,region=eu"),
            prometheus_headers=_pairs("PROMETHEUS_HEADERS", text("PROMETHEUS_HEADERS"), "X-Scope-OrgID=team-a"),
            prometheus_shared=shared == "true",
            disabled_actions=_actions(text("DISABLED_ACTIONS") or ""),
            changes=one_of("CHANGES", "true", "false") == "true",
            changes_resources=_resources(text("CHANGES_RESOURCES") or ""),
            gateway_bind=Address.parse(text("GATEWAY_BIND") or "127.0.0.1:8080", "GATEWAY_BIND"),
            gateway_tokens=authentication == "TokenReview",
            keep_days=_number("KEEP_DAYS", text("KEEP_DAYS") or "30"),
            keep_count=_number("KEEP_COUNT", text("KEEP_COUNT") or "2000"),
            notify_format=notify,
            notify_links=_pairs("NOTIFY_LINKS", text("NOTIFY_LINKS"), "Dashboard=https://grafana.example/d/1"),
            health_bind=Address.parse(text("HEALTH_BIND") or "0.0.0.0:8081", "HEALTH_BIND"),
            log_level=LogLevel(level.lower()),
            workers=int(workers),
            identity=text("IDENTITY") or socket.gethostname(),
        )


def _actions(listed: str) -> frozenset[ActionName]:
    """Names of the catalogue. A misspelt one would switch nothing off. Raises ``ConfigurationError``."""
    names = [name.strip() for name in listed.split(",") if name.strip()]
    unknown = [name for name in names if name not in list(ActionName)]
    if unknown:
        raise ConfigurationError(
            f"{PREFIX}DISABLED_ACTIONS names {', '.join(unknown)}; actions are {', '.join(ActionName)}"
        )
    return frozenset(ActionName(name) for name in names)


def _resources(listed: str) -> tuple[str, ...]:
    """Raises ``ConfigurationError``."""
    found = tuple(name.strip() for name in listed.split(",") if name.strip())
    if wrong := [name for name in found if not re.fullmatch(r"[a-z0-9]+(\.[a-z0-9-]+)*", name)]:
        raise ConfigurationError(
            f"{PREFIX}CHANGES_RESOURCES names {', '.join(wrong)}; write plural.group as in `kubectl api-resources`, "
            "for example certificates.cert-manager.io"
        )
    return found


def _number(setting: str, found: str) -> int:
    """A whole number, or 0 for no limit. Raises ``ConfigurationError``."""
    if not (found.isascii() and found.isdigit() and len(found) < 8):
        raise ConfigurationError(f"{PREFIX}{setting} is {found!r}; it must be a whole number, or 0 for no limit")
    return int(found)


def _pairs(setting: str, listed: str | None, example: str) -> dict[str, str]:
    """``name=value``, several separated by commas. Raises ``ConfigurationError``."""
    found: dict[str, str] = {}
    for pair in filter(None, (part.strip() for part in (listed or "").split(","))):
        name, _, value = (part.strip() for part in pair.partition("="))
        if not name or not value or name in found:
            raise ConfigurationError(
                f"{PREFIX}{setting} is {listed!r}; it must be names with their values, each once, for example {example}"
            )
        found[name] = value
    return found
