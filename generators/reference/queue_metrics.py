"""The queue metrics reference, generated from the catalogue."""

from collections.abc import Iterable

from incident_commander._facts.promql.queue_catalogue import CLIENT_METRICS, FAMILIES, Family, Terms

_PAGE = """\
# Queue metrics

<!-- Made by `make generate` from operator/incident_commander/_facts/promql/queue_catalogue.py; change that. -->

A worker is measured by its backlog and its rate of consumption. The operator finds these metrics without configuration.
To see each worker's queues, or what is missing, run `incident-commander doctor -n NAMESPACE`:

```text
Queues
  mailer: mail (known from settings; rabbitmq backlog and consumption in mq)
```

RabbitMQ and Celery are in the live test suite. `make test-queue-metrics` tests a real RabbitMQ 3.10, and the collector
of cloudwatch_exporter 0.16 against moto. The other families are tested only on a real Prometheus, with model-written
series in their documented form.

## Families

Families are in order of preference, but one that counts consumption comes before one that does not. Series need a
`namespace` label, which must be the worker's or that of another member of its namespace group.

| Family | Exporter | Labels | Backlog | Consumed | Produced | Failed | Consumers | Oldest message |
|---|---|---|---|---|---|---|---|---|
{families}

RabbitMQ's `/metrics` has no `queue` label by default. Scrape `/metrics/per-object`, or `/metrics/detailed` with the
families `queue_coarse_metrics`, `queue_consumer_count`, `queue_delivery_metrics` and `queue_exchange_metrics`. The
Cluster Operator's ServiceMonitor lacks the last two, so add them to `params.family`. Before RabbitMQ 4, add
`channel_queue_metrics` and `channel_queue_exchange_metrics` instead.

Celery needs `worker_send_task_events` and `task_send_sent_event`; without the latter, every task is counted in the
queue `celery`. redis_exporter needs `--check-keys` or `--check-streams`.

NATS's exporter needs `-jsz=all`. It also sets its own `cluster` label. If the chart's `clusterLabels` has that label,
add `{{action: labeldrop, regex: cluster}}` to the exporter's `metricRelabelings`.

By default, only Sidekiq's workers export yabeda-sidekiq's backlog, so it is unknown while none runs. Set
`YABEDA_SIDEKIQ_COLLECT_CLUSTER_METRICS` to `true` in another scraped process, and to `false` in the workers.

## Slow and late exporters

A queue is judged at the pace at which its series really change, and as of their newest update. An exporter may repeat
a cached result, RabbitMQ reports a backlog once per `collect_statistics_interval`, and a Kafka consumer may commit only
every 30 seconds. The scrapes between two updates therefore count as one interval. The pace is the median of the last
five gaps between updates, up to ten minutes. A missing update is a stall once it has taken half as long again. A
queue's series count as stopped after the exporter's delay and three more samples, or at least 90 seconds.

SQS's values describe an earlier period. The series show neither its length nor, without CloudWatch's timestamps, its
age, so the operator assumes the exporter's defaults:

| Exporter | Period | Delay |
|---|---|---|
| YACE | `period`: 300 s, or 60 s if the backlog is exported only as `Sum` | `delay`: 0 s |
| cloudwatch_exporter | `period_seconds`: 60 s | `delay_seconds`: 600 s |

If yours differ, set `periodSeconds` and `delaySeconds` in a [ServiceProfile](#declaring-queues). A wrong period scales
every rate, and too short a delay makes old values look recent.

## Consumers

| Source, strongest first | What is read |
|---|---|
| ServiceProfile | `spec.queues` |
| KEDA | The Kafka, RabbitMQ, SQS, NATS and Redis (also Cluster and Sentinel) triggers of the workload's ScaledObject |
| HorizontalPodAutoscaler | The label selector of an external metric |
| Settings | Environment, arguments and ConfigMaps, such as `QUEUE_NAME`, `KAFKA_GROUP_ID` or `celery worker -Q` |
| Client metrics, if the settings lead to no series | {clients} |

Producers name queues too. A setting such as `INPUT_QUEUE` or `OUTPUT_TOPIC` states the role. Otherwise a word such as
`worker` or `publisher` in the workload's name, command or image decides. Without one, a workload behind a Service is
taken for a producer. Secrets are never read.

Two brokers can have a queue of the same name. The broker's address, vhost or database in the worker's settings selects
the series. If several still fit, the queue is not measured, and `doctor -n` says so.

## Backlog alerts

An alert on one of these metrics opens its Incident on the consumer, whatever the alert is called. So does an alert with
a label such as `queue` on a recording rule such as `queue:backlog:sum`. Keep the namespace and the queue in the rule:

```yaml
- alert: MailBacklog
  expr: sum by (namespace, pod, vhost, queue) (rabbitmq_queue_messages) > 1000
  for: 2m
```

- The consumer is looked up in the alert's namespace and its namespace group. If none is found, the [usual
  labels](alerts.md#target-labels) decide, which normally name the broker.
- Several teams can read one topic. An alert about a consumer group therefore goes to a worker in another namespace
  only if the worker's settings name that group, the group's name has a word of the worker's name or namespace, or a
  ServiceProfile declares the queue.
- If several workloads have an equal claim, the Incident has no target, and its page names them. Declare the producers
  in a ServiceProfile, or add the consumer's `namespace` and `deployment` labels to the rule.
- An alert about the broker itself, or about a total without a queue, stays with the broker.
- The gateway cannot use client metrics.

## Declaring queues

A [ServiceProfile](serviceprofiles.md) replaces the discovered queues. With `backlog`, it also replaces the known
metrics.

```yaml
apiVersion: incidentcommander.io/v1alpha1
kind: ServiceProfile
metadata: {{name: mailer, namespace: shop}}
spec:
  targets: [Deployment/mailer]
  queues:
    - {{name: mail, namespace: mq, matchLabels: {{vhost: shop}}}}
    - {{name: invoices, periodSeconds: 60, delaySeconds: 120}}
    - {{name: receipts, role: Produces}}
    - name: exports
      backlog: jobs_pending{{kind="export"}}
      consumed: jobs_done_total{{kind="export"}}
```

`backlog` and `consumed` are selectors, without functions or ranges. They read the profile's namespace, and also
`namespace` if it is in the same group. If several pods export them, the highest backlog is used and the counters are
added.

## Counting

| Case | Handling |
|---|---|
| No series for the backlog | Unknown. A Redis list counts as empty while `redis_up` is 1 |
| A counter vanishes with its channel | Zero, if it existed in the last hour and the backlog is still scraped |
| New counter, counter reset | Counted from zero. A new offset, or one that moves back, counts nothing |
| Kafka's lag or offset of -1 | That partition is skipped |
| Kafka offsets that move while the group has no members | Unknown, because a reset is not consumption |
| Duplicate scrapes, exporter replicas, Prometheus HA pairs | Counted once |
| SQS's sums | Converted to a rate over the period. The backlog's `Sum` is divided by the period's minutes |
| Series that end | The broker is suspected. If the worker's own pods exported them, the state is unknown |

## Limits

- With the default settings, SQS's state is up to ten minutes old with YACE, and eleven with cloudwatch_exporter.
- A slower pace is learned after three updates. Until then, the gaps look like short stalls.
- Redis lists and sidekiq-prometheus-exporter count no consumption per queue.
- RabbitMQ counts an acknowledged message as consumed even if its processing failed, and reports no dead letters per
  queue. Older versions count per channel, so they miss channels that open and close between two scrapes.
- Redis streams count deliveries rather than acknowledgements. In NATS, one unacknowledged message stalls the count.
"""


def page() -> str:
    """Render the page."""
    clients = ", ".join(f"`{metric.name}`" for metric in CLIENT_METRICS)
    return _PAGE.format(families="\n".join(map(_format_family, FAMILIES)), clients=clients)


def _format_family(family: Family) -> str:
    gauges = ([(metric,)] if metric else [] for metric in (family.consumers, family.oldest))
    metrics = ([family.backlog], family.consumed, family.produced, family.dead_lettered, *gauges)
    labels = ", ".join(f"`{label}`" for label in family.labels)
    return f"| `{family.name}` | {family.title} | {labels} | {' | '.join(map(_format_options, metrics))} |"


def _format_options(options: Iterable[Terms]) -> str:
    return ", or ".join(" + ".join(f"`{metric.name}`" for metric in terms) for terms in options) or "-"
