"""Makes the fixtures of custom resources and of webhooks: ``python -m e2e.captures.custom``.

The kinds are those of the tools, from their Go modules, and their schemas hold. No controller of theirs runs: what it
would write is written here in its words.
"""

import json
import sys
from collections.abc import Callable

from e2e.captures.recorded_cluster import Cluster, now, record
from e2e.captures.refusals import webhook_away

_FLUX, _KEDA = "/apis/helm.toolkit.fluxcd.io/v2", "/apis/keda.sh/v1alpha1"


def release_given_up(cluster: Cluster) -> None:
    """A release timed out once, and Flux does not try it again by itself."""
    cluster.application("web")
    file = "config/crd/bases/helm.toolkit.fluxcd.io_helmreleases.yaml"
    cluster.install("github.com/fluxcd/helm-controller@v1.4.0", file, _FLUX, "helmreleases")
    chart = {"chart": "web", "sourceRef": {"kind": "HelmRepository", "name": "charts"}}
    parts = {"apiVersion": "helm.toolkit.fluxcd.io/v2", "kind": "HelmRelease"}
    cluster.make(_FLUX, "helmreleases", "web", spec={"interval": "10m", "chart": {"spec": chart}}, **parts)
    late = "Helm upgrade failed for release release-given-up/web with chart web@2.1.0: context deadline exceeded"
    conditions = [
        _condition("Stalled", "True", "RetriesExceeded", "Failed to upgrade after 1 attempt(s)"),
        _condition("Ready", "False", "RetriesExceeded", "Failed to upgrade after 1 attempt(s)"),
        _condition("Released", "False", "UpgradeFailed", late),
    ]
    cluster.patch(_FLUX, "helmreleases", "web/status", {"status": {"observedGeneration": 1, "conditions": conditions}})


def scaler_paused(cluster: Cluster) -> None:
    """Somebody paused an autoscaler at no replicas, and its queue grows."""
    cluster.application("web")
    cluster.install(
        "github.com/kedacore/keda/v2@v2.18.1", "config/crd/bases/keda.sh_scaledobjects.yaml", _KEDA, "scaledobjects"
    )
    trigger = {"type": "rabbitmq", "metadata": {"queueName": "orders", "mode": "QueueLength", "value": "50"}}
    spec = {"scaleTargetRef": {"name": "web"}, "minReplicaCount": 1, "triggers": [trigger]}
    cluster.make(_KEDA, "scaledobjects", "web", spec=spec, apiVersion="keda.sh/v1alpha1", kind="ScaledObject")
    paused = {"autoscaling.keda.sh/paused-replicas": "0"}
    cluster.patch(_KEDA, "scaledobjects", "web", {"metadata": {"annotations": paused}})
    said = {"type": "Paused", "status": "True", "reason": "ScaledObjectPaused", "message": "ScaledObject is paused"}
    cluster.patch(_KEDA, "scaledobjects", "web/status", {"status": {"conditions": [said], "pausedReplicaCount": 0}})
    cluster.roll_out("web", replicas=0)
    cluster.rolled_out("web", 0)
    labels = {"alertname": "QueueGrows", "namespace": cluster.namespace, "queue": "orders", "severity": "warning"}
    cluster.by_hand["alerts.json"] = json.dumps([{"labels": labels, "annotations": {}, "startsAt": now()}])


def webhook_left_behind(cluster: Cluster) -> None:
    """A tool was taken away without its webhook, which is still to be asked about Pods."""
    webhook_away(cluster)
    found = cluster.plane.request("GET", "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations")
    own = [o for o in found["items"] if o["metadata"]["name"] == cluster.namespace]
    kind = {"apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingWebhookConfiguration"}
    cluster.by_hand["objects/webhooks.json"] = json.dumps([{**kind, **one} for one in own], separators=(",", ":"))


CUSTOM: dict[str, tuple[Callable[[Cluster], None], str]] = {
    "release-given-up": (release_given_up, "CustomResourceFailed"),
    "scaler-paused": (scaler_paused, "ReconciliationPaused"),
    "webhook-left-behind": (webhook_left_behind, "AdmissionRefused"),
}
"""By name of the fixture, how it is made and the cause that it has."""


def _condition(type_: str, status: str, reason: str, message: str) -> dict[str, str]:
    return {"type": type_, "status": status, "reason": reason, "message": message, "lastTransitionTime": now()}


if __name__ == "__main__":
    sys.exit(record({name: made for name, (made, _) in CUSTOM.items()}))
