"""The request metrics reference, generated from the catalogue."""

from collections import defaultdict
from dataclasses import replace

from incident_commander._facts.metrics.requests.catalogue import FAMILIES, HEALTH_PATHS, Family, Identity, Shape

_PAGE = """\
# Request metrics

<!-- Made by `make generate` from operator/incident_commander/_facts/metrics/requests/catalogue.py; change that. -->

Release analysis, its verification and diagnosis find these metrics without configuration. To see each workload's
metrics, or what is missing, run `incident-commander doctor -n NAMESPACE`. A source is named `FAMILY/IDENTITY`, such as
`traefik/exported`.

## Families

Families are in order of preference. Latency is the mean, from `_sum` and `_count`, so bucket boundaries do not matter.
A native histogram is read if it has no classic series, and the source's name then ends in `/native`.

| Family | Exporter | Requests | Failures | Latency | Health checks identified by |
|---|---|---|---|---|---|
{families}

## Spellings

A receiver may rename what it gets over OTLP. The source's name then has a prefix, as in `unsuffixed-opentelemetry/job`.

| Prefix | Written by | Example | Families |
|---|---|---|---|
{spellings}

The `utf8-` and `untranslated-` spellings keep the dots in label names too. A name without a unit is read in its
family's unit, which is milliseconds for Micrometer.

## Identities

Names are built from the Services that select the workload, and from their Ingresses, HTTPRoutes and IngressRoutes. They
must match exactly. Only a source that names pods can compare new pods with old ones.

| Families | Identity | Namespace label | Name label | Name | Names pods |
|---|---|---|---|---|---|
{identities}

## OpenTelemetry pipelines

Give each pod the resource attributes `k8s.namespace.name` and `k8s.pod.name`, for example with the Collector's
`k8sattributes` processor, and promote both to labels. New pods can then be compared with old ones.

| Metrics arrive through | Setting |
|---|---|
| Prometheus' OTLP receiver | `otlp.promote_resource_attributes` |
| Mimir's OTLP endpoint | `-distributor.otel-promote-resource-attributes` |
| A Collector's `prometheus` or `prometheusremotewrite` exporter | `resource_to_telemetry_conversion.enabled` |

Without promotion, the attributes stay in `target_info`, and the `target-info` identities look up the workload's jobs
there. This takes two more queries. A job may have any name, but it is read only under these conditions:

- Its series have an `instance`, which comes from `service.instance.id`.
- All its instances of the last two hours were pods of this workload. Staging and production therefore cannot share a
  `job`. This also overrules the `job` identity, because `service.namespace` need not be the Kubernetes namespace.
- A Collector that Prometheus scrapes runs in another namespace. A sidecar is read by the `pod` identity instead.

`doctor -n` names the settings above if it finds series that it cannot assign. Diagnosis and the search for failing
siblings assume that `service.name` is the workload's name.

A scraped pod that exports another `k8s_pod_name`, or several values of `exported_job`, is a shared Collector. Release
analysis and verification do not count these requests as its own, but a diagnosis in the Collector's namespace does.

## Custom metrics

A [ServiceProfile](serviceprofiles.md) can name other counters for release analysis. They come first in the order of
preference.

```yaml
apiVersion: incidentcommander.io/v1alpha1
kind: ServiceProfile
metadata: {{name: checkout, namespace: shop}}
spec:
  targets: [Deployment/checkout]
  requestMetrics:
    requests: orders_total{{route!="/healthz"}}
    failures: orders_total{{route!="/healthz",result="error"}}
    durationSeconds: order_duration_seconds
```

Each value is a selector, without functions or ranges. Quote a name with dots, as in `'{{"orders.placed"}}'`.
The selector is restricted to the profile's namespace and the workload's
pods. If `targets` names exactly one workload and its pods lack the metric, every series with that `namespace` or
`exported_namespace` is read. A selector that is invalid or matches nothing
[prevents a `Good` verdict](release-analysis.md#unreliable-metrics).

## Counting

| Case | Handling |
|---|---|
| Client errors (4xx and their gRPC equivalents) | Counted apart wherever a status label or a probe identifies them |
| Health checks | Excluded: the paths of the workload's HTTP probes other than `/`, and the pattern below |
| First error, new pod, counter reset | Counted from zero |
| Missed scrapes | Counted at the next scrape, if it comes within five minutes |
| The last 30 s in VictoriaMetrics, which repeat an earlier point | Counted once the real points appear |
| Duplicate scrapes, Prometheus HA pairs | Counted once per `instance` |

```text
{health}
```

Diagnosis uses five-minute rates instead of counts. It includes client errors in the total and skips blackbox probes.
For scraped pods, it applies only the pattern above, to the first label in the table.

## Limits

- A proxy reports per Service, so workloads behind the same Service share its counts.
- HAProxy's latency is an average of the last 1,024 requests, which lags at low traffic. It climbs from zero after a
  start or reload, so a backend's first 512 requests are counted without latency.
- ingress-nginx exports request metrics only with `controller.metrics.enabled`, and omits wildcard hosts. Canary
  Ingresses are skipped.
- Traefik's `shop-eu-web-80` can mean `web` in `shop-eu` or `eu-web` in `shop`. Such a name is skipped, which requires
  permission to list namespaces and the other namespace's Services and Ingresses.
- Traefik's GRPCRoutes are skipped, as are HTTPRoutes in another namespace than their Service since Traefik 3.7.6.
- If only some pods have a histogram's classic series, the pods with only the native form are not measured. Diagnosis
  makes this choice for the whole namespace.

`make test-request-metrics` tests a real HAProxy and a real Traefik with file configuration. It also pushes to a real
Prometheus 3 under each translation strategy, with and without promotion, and from OpenTelemetry's Python SDK. The other
families, a Collector's labels, and the names that ingress controllers generate are tested on a real Prometheus with
model-written series.
"""
_RECEIVERS = {
    "unsuffixed": "Mimir by default, and Prometheus' `UnderscoreEscapingWithoutSuffixes`",
    "utf8": "Prometheus' `NoUTF8EscapingWithSuffixes`",
    "untranslated": "Prometheus' `NoTranslation`",
    "otlp": "A receiver that adds `_total` to a proxy's counter",
}


def page() -> str:
    """Render the page."""
    users, families = defaultdict(list), [family for family in FAMILIES if not family.spelling]
    for family in families:
        for identity in family.identities:
            users[replace(identity, is_common=False)].append(family.name)
    identities = "\n".join(_format_identity(identity, names) for identity, names in users.items())
    return _PAGE.format(
        families="\n".join(map(_format_family, families)),
        spellings="\n".join(map(_format_spelling, dict.fromkeys(f.spelling for f in FAMILIES if f.spelling))),
        identities=identities,
        health=HEALTH_PATHS,
    )


def _format_spelling(spelling: str) -> str:
    families = [family for family in FAMILIES if family.spelling == spelling]
    names = _quote(*(family.name.removeprefix(f"{spelling}-") for family in families))
    return f"| `{spelling}-` | {_RECEIVERS[spelling]} | `{families[0].requests}` | {names} |"


def _format_family(family: Family) -> str:
    failures = "; ".join(f"`{s.label}`: {s.failure.replace('|', ', ').replace('.', 'x')}" for s in family.statuses)
    latency = f"`{family.latency}`" + ("" if family.shape is Shape.COUNTERS else " (gauge)")
    health = _quote(*family.path_labels, *(matcher.label for matcher in family.exclusions))
    return (
        f"| `{family.name}` | {family.title} | `{family.requests}` | {failures or 'value 0'} | {latency} | {health} |"
    )


def _format_identity(identity: Identity, families: list[str]) -> str:
    cells = [_quote(*families), *map(_quote, (identity.name, identity.namespace_label, identity.label))]
    if identity.owner_labels:
        cells[2] = f"`{identity.owner_labels[0]}` of `target_info`"
    cells += [_quote(*identity.naming.value.split(", ")), "yes" if identity.pod_label else "no"]
    return f"| {' | '.join(cells)} |"


def _quote(*names: str) -> str:
    return ", ".join(f"`{name}`" for name in names if name) or "-"
