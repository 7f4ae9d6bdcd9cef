"""That something is not among what was shown says that it does not exist only where all of its kind were shown."""

from datetime import UTC, datetime

import pytest

from incident_commander._cli.diagnose.work import diagnose_bundle
from incident_commander._facts.bundles.pasted.paste import build_bundle

NOW = datetime(2026, 3, 3, 12, 0, tzinfo=UTC)
POD = """\
$ kubectl get pod kiln -n pottery -o yaml
apiVersion: v1
kind: Pod
metadata: {name: kiln, namespace: pottery, creationTimestamp: "2026-03-03T11:00:00Z"}
spec:
  containers:
  - name: kiln
    image: example.com/kiln:1
    envFrom: [{configMapRef: {name: firing}}]
    env: [{name: GLAZE_URL, value: "http://glazes:8080"}]
status:
  phase: Pending
  containerStatuses:
  - {name: kiln, ready: false, restartCount: 0, state: {waiting: {reason: CreateContainerConfigError}}}
"""
INGRESS = """\
$ kubectl get ingress door -n pottery -o yaml
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: door, namespace: pottery}
spec:
  tls: [{secretName: door-tls}]
  defaultBackend: {service: {name: showroom, port: {number: 80}}}
"""


def shown(kind: str, namespace: str, *names: str, by_name: bool = False) -> str:
    """What kubectl prints of some objects."""
    item = "- {{apiVersion: v1, kind: {}, metadata: {{name: {}, namespace: {}}}}}\n"
    typed = f"$ kubectl get {kind.lower()} {' '.join(names) if by_name else ''} -n {namespace} -o yaml"
    return f"{typed}\napiVersion: v1\nkind: List\nitems:\n" + "".join(item.format(kind, n, namespace) for n in names)


def said(text: str) -> str:
    found = diagnose_bundle(build_bundle([("paste", text.encode())], NOW)).diagnosis
    return " | ".join(one.summary for one in found.hypotheses)


@pytest.mark.parametrize(
    ("who", "kind", "claim"),
    [
        (POD, "ConfigMap", "firing does not exist"),
        (POD, "Service", "there is no Service glazes"),
        (INGRESS, "Service", "showroom does not exist"),
        (INGRESS, "Secret", "door-tls"),
    ],
)
def test_only_a_whole_list_of_its_namespace_shows_that_something_does_not_exist(
    who: str, kind: str, claim: str
) -> None:
    assert claim in said(who + shown(kind, "pottery", "glaze", "clay"))
    assert claim not in said(who + shown(kind, "pottery", "glaze", by_name=True))
    assert claim not in said(who + shown(kind, "pottery", "glaze", "clay", by_name=True))
    assert claim not in said(who + shown(kind, "quarry", "glaze", "clay"))
