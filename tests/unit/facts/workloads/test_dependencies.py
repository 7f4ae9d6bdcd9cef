"""What needs what, read from objects."""

import pytest

from incident_commander._core.ports import Object
from incident_commander._facts.workloads.dependencies import Link, Relation, list_links
from incident_commander.api import kinds


def workload(name: str) -> Object:
    template = {"metadata": {"labels": {"app": name}}, "spec": {"containers": [{"name": "app"}]}}
    meta = {"name": name, "namespace": "shop"}
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": meta, "spec": {"template": template}}


def pod(
    owner: str,
    *env: tuple[str, str],
    node: str = "",
    ready: bool = True,
    claim: str = "",
    args: tuple[str, ...] = (),
) -> Object:
    ref = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": f"{owner}-7d9", "controller": True}
    labels = {"app": owner, "pod-template-hash": "7d9"}
    meta = {"name": f"{owner}-7d9-x", "namespace": "shop", "labels": labels, "ownerReferences": [ref]}
    volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": claim}}] if claim else []
    conditions = [{"type": "Ready", "status": str(ready)}]
    container = {"name": "app", "env": [{"name": n, "value": v} for n, v in env], "args": list(args)}
    spec = {"nodeName": node, "volumes": volumes, "containers": [container]}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": meta, "spec": spec, "status": {"conditions": conditions}}


def service(name: str) -> Object:
    spec = {"selector": {"app": name}}
    return {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name, "namespace": "shop"}, "spec": spec}


def found(*objects: Object) -> list[Link]:
    by_kind: dict[str, list[Object]] = {}
    for obj in objects:
        by_kind.setdefault(kinds.find_kind(obj["apiVersion"], obj["kind"]).resource, []).append(obj)  # type: ignore[union-attr]
    return list(list_links(by_kind))


def callees(*env: tuple[str, str], args: tuple[str, ...] = ()) -> set[str]:
    others = [x for name in ("db", "redis", "app", "web2") for x in (workload(name), pod(name), service(name))]
    return {
        link.cause.rsplit("/", 1)[1]
        for link in found(workload("web"), pod("web", *env, args=args), service("web"), *others)
        if link.relation is Relation.CALLS
    }


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("DATABASE_URL", "postgres://app:secret@db:5432/shop"),
        ("DB_HOST", "db"),
        ("DB_ADDR", "db:5432"),
        ("X", "db.shop.svc.cluster.local:5432"),
        ("UPSTREAM", "http://db/api"),
        ("BROKERS_URL", "db:9092,other:9092"),
    ],
)
def test_an_address_in_the_environment_is_a_call(name: str, value: str) -> None:
    assert callees((name, value)) == {"db"}


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("APP_NAME", "db"),
        ("LOG_LEVEL", "app"),
        ("CACHE_URL", "redis://elsewhere.example.com:6379"),
        ("API_URL", "http://elsewhere.example.com/db/web2/"),
        ("DB_HOST", "db.other.svc.cluster.local"),
        ("SELF_URL", "http://web:80"),
        ("CORS_ALLOWED_ORIGINS", "http://db:5432"),
    ],
)
def test_what_only_looks_like_a_service_is_no_call(name: str, value: str) -> None:
    assert callees((name, value)) == set()


def test_arguments_name_what_is_called_as_well() -> None:
    assert callees(args=("--backend=http://db:80", "serve", "web2")) == {"db"}


def test_the_words_say_what_is_called_and_nothing_of_the_address() -> None:
    caller = pod("web", ("DB_URL", "postgres://me:secret@db:5432/shop"))
    (link,) = found(workload("web"), caller, workload("db"), pod("db"), service("db"))[1:]
    words = "it is configured with the address of the Service db"
    assert link == Link("Deployment/shop/web", "Deployment/shop/db", Relation.CALLS, words)


def test_a_workload_suffers_from_its_node_where_its_pod_is_not_ready_and_from_its_claims() -> None:
    told = found(workload("web"), pod("web", node="n1", ready=False, claim="data"))
    assert [(link.cause, link.relation) for link in told] == [
        ("Node/n1", Relation.RUNS_ON),
        ("PersistentVolumeClaim/shop/data", Relation.MOUNTS),
    ]
    assert found(workload("web"), pod("web", node="n1")) == []


def test_a_service_needs_the_workload_that_it_selects() -> None:
    (link,) = found(workload("db"), pod("db"), service("db"))
    assert (link.effect, link.cause, link.relation) == ("Service/shop/db", "Deployment/shop/db", Relation.SELECTS)


@pytest.mark.parametrize(("name", "expected"), [("traefik", ["Deployment/shop/web"]), ("worker", [])])
def test_an_ingress_controller_calls_the_backends_of_its_namespace(name, expected) -> None:
    paths = [{"backend": {"service": {"name": backend, "port": {"number": 80}}}} for backend in ("web", "gone", name)]
    ingress = kinds.INGRESS.body(
        metadata={"name": "web", "namespace": "shop"}, spec={"rules": [{"http": {"paths": paths}}]}
    )
    objects = [x for each in ("web", "db", name) for x in (workload(each), pod(each), service(each))]
    assert [link.cause for link in found(ingress, *objects) if link.relation is Relation.CALLS] == expected


def test_odd_objects_have_no_links() -> None:
    assert list_links({"pods": [{}], "services": [{"spec": {"selector": 5}}], "deployments.apps": [{"spec": []}]}) == ()
