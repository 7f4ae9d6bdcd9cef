"""Rows about what pods are reached by, store things on, and share."""

from incident_commander._cli.diagnose.work import diagnose_bundle
from incident_commander._facts.bundles.pasted.paste import build_bundle
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from tests.unit.facts.bundles.pastes import NOW, objects, only

SERVICES = """\
$ kubectl get svc -o wide
NAME       TYPE           CLUSTER-IP     EXTERNAL-IP   PORT(S)        AGE   SELECTOR
web        LoadBalancer   10.96.201.77   <pending>     80:31204/TCP   2h    name=web
orders     ClusterIP      10.96.201.78   <none>        80/TCP         2h    app=orders
"""
ENDPOINTS = """\
$ kubectl get ep
NAME     ENDPOINTS                                         AGE
web      <none>                                            2h
orders   10.1.0.4:8080,10.1.0.5:8080 + 3 more...           2h
"""
PODS = """\
$ kubectl get pods --show-labels
NAME                      READY   STATUS    RESTARTS   AGE   LABELS
front-6f7d9c8b5d-2sjpc    1/1     Running   0          9d    app=web
orders-6f7d9c8b5d-wn4lt   1/1     Running   0          9d    app=orders
"""


def test_a_service_may_wait_for_its_address() -> None:
    web, orders = objects(SERVICES + PODS, kinds.SERVICE)
    assert web["status"] == {"loadBalancer": {}}
    assert "status" not in orders
    served = SERVICES.replace("<pending>", "192.0.2.4")
    assert objects(served, kinds.SERVICE)[0]["status"]["loadBalancer"]["ingress"] == [{"ip": "192.0.2.4"}]


def test_a_service_that_selects_nothing_is_found_where_the_labels_of_pods_are_known() -> None:
    def found(text: str) -> list[Cause]:
        return [one.cause for one in diagnose_bundle(build_bundle([("x", text.encode())], NOW)).diagnosis.hypotheses]

    nodes = SERVICES.replace("LoadBalancer", "NodePort    ").replace("<pending>", "<none>   ")
    assert found(nodes + ENDPOINTS + PODS)[0] is Cause.SERVICE_SELECTS_NOTHING
    without = "".join(line[:59].rstrip() + "\n" for line in PODS.splitlines())
    assert Cause.SERVICE_SELECTS_NOTHING not in found(nodes + without)


def test_endpoints_have_their_addresses() -> None:
    web, orders = objects(ENDPOINTS, kinds.ENDPOINTS)
    assert web["subsets"] == []
    assert [len(part["addresses"]) for part in orders["subsets"]] == [2]
    text = "NAME        ADDRESSTYPE   PORTS     ENDPOINTS   AGE\nweb-n4qzp   IPv4          <unset>   <unset>     2h\n"
    part = only(text, kinds.ENDPOINT_SLICE)
    assert (part["metadata"]["labels"], part["endpoints"]) == ({"kubernetes.io/service-name": "web"}, [])


def test_a_volume_that_is_released_is_held_for_the_claim_before() -> None:
    text = """\
$ kubectl get pv,pvc
NAME                     CAPACITY   ACCESS MODES   RECLAIM POLICY   STATUS     CLAIM           STORAGECLASS   REASON   AGE
persistentvolume/films   1000Gi     RWX            Retain           Released   default/films                           5h

NAME                          STATUS    VOLUME   CAPACITY   ACCESS MODES   STORAGECLASS   AGE
persistentvolumeclaim/films   Pending   films    0                                        12m
"""  # noqa: E501
    volume = only(text, kinds.PERSISTENT_VOLUME)
    assert volume["spec"]["claimRef"] == {"namespace": "default", "name": "films"}
    assert volume["spec"]["accessModes"] == ["ReadWriteMany"]
    top = diagnose_bundle(build_bundle([("x", text.encode())], NOW)).diagnosis.hypotheses[0]
    assert top.facts["reason"] == "VolumeReleased"


def test_a_quota_says_what_is_used() -> None:
    text = """\
NAME   AGE   REQUEST                             LIMIT
team   9d    pods: 10/10, requests.cpu: 900m/4   limits.memory: 4Gi/4Gi
"""
    status = only(text, kinds.RESOURCE_QUOTA)["status"]
    assert status["used"] == {"pods": "10", "requests.cpu": "900m", "limits.memory": "4Gi"}
    assert status["hard"]["requests.cpu"] == "4"


def test_the_default_storage_class_is_marked_at_its_name() -> None:
    text = """\
NAME            PROVISIONER       RECLAIMPOLICY   VOLUMEBINDINGMODE      ALLOWVOLUMEEXPANSION   AGE
gp3 (default)   ebs.csi.aws.com   Delete          WaitForFirstConsumer   true                   9d
"""
    found = only(text, kinds.STORAGE_CLASS)
    assert found["metadata"]["name"] == "gp3"
    assert found["metadata"]["annotations"] == {"storageclass.kubernetes.io/is-default-class": "true"}


def test_an_api_without_a_server_says_so() -> None:
    text = """\
NAME                     SERVICE                      AVAILABLE                  AGE
v1beta1.metrics.k8s.io   kube-system/metrics-server   False (MissingEndpoints)   41d
"""
    found = only(text, kinds.API_SERVICE)
    assert found["spec"]["service"] == {"namespace": "kube-system", "name": "metrics-server"}
    assert found["status"]["conditions"][0]["reason"] == "MissingEndpoints"


def test_a_namespace_may_be_going() -> None:
    assert (
        only("NAME   STATUS        AGE\nold    Terminating   9d\n", kinds.NAMESPACE)["status"]["phase"] == "Terminating"
    )
