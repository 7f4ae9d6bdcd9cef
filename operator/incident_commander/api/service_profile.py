"""The ServiceProfile resource: business data for estimating an outage's impact in minutes, users and money."""

from collections.abc import Mapping, Sequence
from fnmatch import fnmatchcase
from typing import Annotated, Literal

from pydantic import Field

from incident_commander.api.impact import ByHand, Number
from incident_commander.api.meta import Model, ObjectMeta, ShortText, TargetRef, Text
from incident_commander.api.names import API_VERSION, DNS_LABEL
from incident_commander.api.policy import LabelSelector

_SELECTOR = r'^\s*([a-zA-Z_:][a-zA-Z0-9_:]*\s*(\{[\s\S]*\})?|\{\s*"[\s\S]*\})\s*$'


class Cost(Model):
    """The cost of one minute of full outage."""

    per_minute: Number
    """Revenue that is lost, or cost that arises, in a minute of full outage: a decimal number as text."""
    currency: Annotated[str, Field(pattern="^[A-Z]{3}$")]
    """ISO 4217, for example EUR."""
    basis: Text = ""
    """Source of the value, shown with every cost in reports."""


class Objective(Model):
    """The service level objective (SLO) and how it is measured."""

    percent: Annotated[str, Field(pattern=r"^[0-9]{1,2}(\.[0-9]{1,5})?$")] = "99.9"
    """Percentage of requests that must succeed, as a string."""
    window_days: Annotated[int, Field(ge=1, le=366)] = 30
    """SLO window in days."""
    error_ratio: Annotated[str, Field(max_length=1024)] = ""
    """PromQL for the error ratio (0 to 1), restricted to this namespace. Defaults to common request metrics."""
    max_latency_milliseconds: Annotated[int, Field(ge=1)] | None = None
    """Mean request latency at which users are considered affected. If unset, latency is ignored."""


class RequestMetrics(Model):
    """The service's own request metrics, as PromQL selectors. Only series of this namespace are read."""

    requests: Annotated[str, Field(min_length=1, max_length=1024, pattern=_SELECTOR)]
    """Counter of all requests, including failed ones, for example orders_total{route!="/healthz"}."""
    failures: Annotated[str, Field(min_length=1, max_length=1024, pattern=_SELECTOR)]
    """Counter of failed requests, for example orders_total{result="error"}."""
    duration_seconds: Annotated[str, Field(max_length=1024, pattern=_SELECTOR)] | None = None
    """Histogram or summary of latency in seconds, without _sum or _count, for example order_duration_seconds."""


class DeclaredDependency(Model):
    """A dependency that the operator cannot discover, for example because its address is in a Secret."""

    kind: Literal["Service", "Deployment", "StatefulSet", "DaemonSet", "Store"]
    """The kind of dependency. Store is a database or cache, which they share with all that declare the same name."""
    name: Annotated[str, Field(max_length=253, pattern=r"^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$")]
    """Name in this namespace, or NAME.NAMESPACE for a Service elsewhere. Declaring a Service grants no access to it."""


class Queue(Model):
    """A queue, topic or stream that the workloads use."""

    name: Annotated[str, Field(min_length=1, max_length=253)]
    """The name in the broker's metrics, for example orders."""
    role: Literal["Consumes", "Produces"] = "Consumes"
    """Whether the workloads receive or send its messages."""
    consumer_group: ShortText = ""
    """The consumer group of Kafka or a Redis stream, or the durable consumer of NATS."""
    namespace: Annotated[str, Field(pattern=f"^{DNS_LABEL}$")] | None = None
    """The exporter's namespace. Another namespace is read only if it is in a namespace group with this one."""
    match_labels: Annotated[dict[str, ShortText], Field(max_length=8)] = {}
    """Labels that separate queues of the same name, for example vhost or service."""
    backlog: Annotated[str, Field(max_length=1024, pattern=_SELECTOR)] | None = None
    """Gauge of the waiting messages, for example jobs_pending{queue="mail"}. It replaces the known metrics."""
    consumed: Annotated[str, Field(max_length=1024, pattern=_SELECTOR)] | None = None
    """Counter of the successfully processed messages, for example jobs_done_total. It is read only with backlog."""
    period_seconds: Annotated[int, Field(ge=60, le=600)] | None = None
    """For SQS, the exporter's period if it was changed: period in YACE, period_seconds in cloudwatch_exporter."""
    delay_seconds: Annotated[int, Field(ge=0, le=900)] | None = None
    """For SQS, the exporter's delay if it was changed: delay in YACE, delay_seconds in cloudwatch_exporter."""


class ServiceProfileSpec(Model):
    """Selects workloads in the namespace and describes their business value.

    All fields are optional; reports omit estimates that depend on a missing field.
    """

    targets: Annotated[list[ShortText], Field(max_length=32)] = []
    """Shell globs for KIND/NAME, for example Deployment/web-*. If empty, only the selector applies."""
    selector: LabelSelector = LabelSelector()
    """Labels of the target."""
    tier: ShortText = ""
    """Free-form service tier."""
    team: ShortText = ""
    """The owning team. Monthly reports can be filtered by team."""
    escalation: ShortText = ""
    """Escalation contact, shown in reports."""
    users: Annotated[int, Field(ge=0)] | None = None
    """Number of concurrent users."""
    cost: Cost | None = None
    objective: Objective | None = None
    by_hand: ByHand | None = None
    """Manual recovery baseline. Reports use it to estimate avoided downtime until enough Incidents are recorded."""
    request_metrics: RequestMetrics | None = None
    dependencies: Annotated[list[DeclaredDependency], Field(max_length=32)] | None = None
    """Dependencies of the selected workloads, in addition to the discovered ones. All matching profiles apply."""
    queues: Annotated[list[Queue], Field(max_length=16)] | None = None
    """The queues of the selected workloads. They replace the consumed queues that would be discovered."""


class ServiceProfile(Model):
    """Describes a service's owner, users, outage cost and SLO, for impact estimates."""

    api_version: Literal["incidentcommander.io/v1alpha1"] = API_VERSION
    kind: Literal["ServiceProfile"] = "ServiceProfile"
    metadata: ObjectMeta = ObjectMeta()
    spec: ServiceProfileSpec = ServiceProfileSpec()


def select_profile(
    target: TargetRef | None, labels: Mapping[str, str], known: Sequence[ServiceProfile]
) -> ServiceProfile | None:
    """Select the target's ServiceProfile: a match by name wins over a label selector, then over a catch-all."""
    if target is None:
        return None
    candidates = []
    for profile in known:
        spec, selector = profile.spec, profile.spec.selector.match_labels
        named = any(fnmatchcase(target.short_ref, glob) for glob in spec.targets)
        if (
            profile.metadata.namespace == target.namespace
            and (named or not spec.targets)
            and selector.items() <= labels.items()
        ):
            candidates.append(((not named, -len(selector), profile.metadata.name), profile))
    return min(candidates, key=lambda pair: pair[0])[1] if candidates else None
