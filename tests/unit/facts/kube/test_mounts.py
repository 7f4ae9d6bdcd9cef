"""What a pod reads, and what it notices only when it starts."""

from incident_commander._facts.kube.mounts import list_readers, read_by
from incident_commander.api.kinds import CONFIG_MAP, SECRET

SPEC = {
    "volumes": [
        {"name": "whole", "configMap": {"name": "routes"}},
        {"name": "part", "configMap": {"name": "nginx"}},
        {"name": "many", "projected": {"sources": [{"secret": {"name": "tls"}}, {"configMap": {"name": "ca"}}]}},
    ],
    "containers": [
        {
            "name": "web",
            "volumeMounts": [{"name": "whole"}, {"name": "part", "subPath": "nginx.conf"}, {"name": "many"}],
            "envFrom": [{"configMapRef": {"name": "settings"}}, {"secretRef": {"name": "login"}}],
            "env": [{"name": "A", "valueFrom": {"configMapKeyRef": {"name": "routes-env", "key": "a"}}}],
        }
    ],
}


def test_environment_and_parts_of_volumes_are_read_at_the_start_only() -> None:
    found = read_by(SPEC)
    assert {source for source, at_start in found.items() if at_start} == {
        *((CONFIG_MAP, name) for name in ("nginx", "settings", "routes-env")),
        (SECRET, "login"),
    }
    assert {source for source, at_start in found.items() if not at_start} == {
        *((CONFIG_MAP, name) for name in ("routes", "ca")),
        (SECRET, "tls"),
    }


def test_readers_are_the_workloads_of_its_namespace_that_refer_to_it() -> None:
    def deployment(namespace: str, spec: object) -> dict[str, object]:
        return {"metadata": {"namespace": namespace, "name": "web"}, "spec": {"template": {"spec": spec}}}

    config_map = {"kind": "ConfigMap", "metadata": {"namespace": "shop", "name": "settings"}}
    there = {"deployments.apps": [deployment("shop", SPEC), deployment("other", SPEC), deployment("shop", {})]}
    (found,) = list_readers(config_map, there)
    assert (found["kind"], found["metadata"]["namespace"]) == ("Deployment", "shop")
