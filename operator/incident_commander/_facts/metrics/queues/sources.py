"""One backlog's series, and the selectors that read them. Pure."""

import re
from dataclasses import dataclass

from incident_commander._facts.metrics.queues.bindings import Binding
from incident_commander._facts.metrics.requests.names import match_any
from incident_commander._facts.metrics.requests.sources import PROFILE, Matchers, get_metric, parse_selector
from incident_commander._facts.promql.queue_catalogue import Exporter, Family, Metric, Shape, System
from incident_commander._facts.promql.selectors import METRIC_NAME
from incident_commander._facts.promql.syntax import Matcher
from incident_commander.api.service_profile import Queue

_POD_SUFFIX = "(?:-[0-9]+|(?:-[a-z0-9]{1,10})?-[a-z0-9]{5})"


@dataclass(frozen=True, slots=True)
class QueueSource:
    """The series of one backlog that a workload consumes."""

    family: Family
    binding: Binding
    namespace: str
    """The exporter's namespace."""
    exporter: str
    """The name of the exporter's workload, or empty if any pod in the namespace may export the series."""
    labels: tuple[tuple[str, str], ...]
    """The values of the family's labels."""
    scope: Matchers = ()
    """Selects the exporter."""
    has_consumption: bool = False
    """Whether a series counts the consumed messages."""
    other_consumers: tuple[str, ...] = ()
    """The workloads of the same namespace with an equal claim to the queue, as ``Kind/name``."""
    is_self_reported: bool = False
    """Whether the workload's own pods export the backlog, so that its series can end with them."""

    @property
    def queue(self) -> str:
        """The name of the queue, topic or stream."""
        return dict(self.labels).get(self.family.queue_label) or self.binding.queue

    @property
    def group(self) -> str:
        """The consumer group, if the family has groups."""
        return dict(self.labels).get(self.family.group_label, "")

    @property
    def period_seconds(self) -> int:
        """The period that a CloudWatch exporter sums up. Zero for other exporters."""
        declared = self.binding.declared and self.binding.declared.period_seconds
        return self.family.period_seconds and (declared or self.family.period_seconds)

    @property
    def delay_seconds(self) -> int:
        """How long ago a newly exported period can have ended. Zero for the exporters of current values."""
        declared = self.binding.declared.delay_seconds if self.binding.declared else None
        delay = self.family.delay_seconds if declared is None else declared
        return self.period_seconds and self.period_seconds + delay

    @property
    def name(self) -> str:
        """An identifier that is the same for every reader, and survives a restart of the exporter."""
        values = [value for _, value in self.labels] or [self.queue]
        return "/".join((self.family.name, self.namespace, self.exporter, *values))

    def select(self, metric: Metric) -> Matchers:
        """Return the matchers for this backlog's series of one of the family's metrics."""
        own = ((metric.renamed.get(label, label), value) for label, value in self.labels)
        identity = (Matcher(label, "=", value) for label, value in own if label)
        return (Matcher(METRIC_NAME, "=", metric.name), *self.scope, *identity, *metric.matchers)


def get_pod_owner(pod: str) -> str:
    """Return a pod's name without its generated suffix."""
    return re.sub(f"{_POD_SUFFIX}$", "", pod)


def match_pods(owner: str) -> Matcher:
    """Return the matcher for the pods for which ``get_pod_owner`` returns this name."""
    return Matcher("pod", "=~", f"{match_any([owner])}{_POD_SUFFIX}?")


def build_declared_family(queue: Queue) -> Family | None:
    """Return the family of a ServiceProfile's own selectors, if it has any. Raises ``PromQLError``."""

    def parse(text: str, field: str, shape: Shape) -> Metric:
        matchers = parse_selector(text, f"ServiceProfile: spec.queues[{queue.name}].{field}")
        return Metric(get_metric(matchers), shape, matchers=tuple(m for m in matchers if m.label != METRIC_NAME))

    if not queue.backlog:
        return None
    return Family(
        PROFILE,
        "ServiceProfile",
        frozenset(System),
        "",
        (parse(queue.backlog, "backlog", Shape.GAUGE),),
        consumed=((parse(queue.consumed, "consumed", Shape.COUNTER),),) if queue.consumed else (),
        exporter=Exporter.CLIENTS,
    )
