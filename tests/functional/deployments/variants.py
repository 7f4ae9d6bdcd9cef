"""For each setting, three valid versions of an object. A write or a deployment turns any one into another."""

from collections.abc import Callable
from typing import Any

from incident_commander._core.ports import Object
from incident_commander.api import kinds

Variant = Callable[[str, int], Object]
"""Builds a manifest from its name and image tag."""


def deployment(
    *, spec: Any = (), pod: Any = (), annotations: Any = (), image: str = "web", **container: Any
) -> Variant:
    def build(name: str, tag: int) -> Object:
        metadata = {"labels": {"app": name}} | ({"annotations": annotations} if annotations else {})
        containers = [{"name": "web", "image": f"registry.example/{image}:{tag}", **container}]
        template = {"metadata": metadata, "spec": {"containers": containers, **dict(pod)}}
        body = {"selector": {"matchLabels": {"app": name}}, "template": template, **dict(spec)}
        return kinds.DEPLOYMENT.body(metadata={"name": name}, spec=body)

    return build


def service(port: int, **spec: Any) -> Variant:
    body = {"selector": {"app": "web"}, "ports": [{"name": "http", "port": port, "targetPort": 8080}], **spec}
    return lambda name, _: kinds.SERVICE.body(metadata={"name": name}, spec=body)


def config_map(data: dict[str, str]) -> Variant:
    return lambda name, _: kinds.CONFIG_MAP.body(metadata={"name": name}, data=data)


def mount(volume: str, path: str, **source: Any) -> Variant:
    return deployment(pod={"volumes": [{"name": volume, **source}]}, volumeMounts=[{"name": volume, "mountPath": path}])


_HANDLERS = ({"httpGet": {"path": "/ready", "port": 80}}, {"tcpSocket": {"port": 80}}, {"exec": {"command": ["true"]}})
_SOURCES = (
    {"value": 'it\'s $(fast) `now`; "ü"'},
    {"valueFrom": {"configMapKeyRef": {"name": "settings", "key": "mode"}}},
    {"valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}},
)
_A, _B = {"name": "A", "value": "1"}, {"name": "B", "value": "2"}

VARIANTS: dict[str, list[Variant]] = {
    "service-port": [service(port) for port in (80, 81, 82)],
    "affinity": [service(80), service(80, sessionAffinity="ClientIP"), service(80, publishNotReadyAddresses=True)],
    "container-port": [deployment(ports=[{"name": "http", "containerPort": port}]) for port in (80, 81, 82)],
    "probe-type": [deployment(readinessProbe=handler) for handler in _HANDLERS],
    "probe": [deployment(), *(deployment(livenessProbe=_HANDLERS[0] | more) for more in ({}, {"timeoutSeconds": 5}))],
    "source": [deployment(env=[{"name": "MODE", **source}]) for source in _SOURCES],
    "command": [deployment(), deployment(command=["serve"]), deployment(command=["run"], args=["--fast"])],
    "variable": [deployment(), deployment(env=[_A]), deployment(env=[_A, _B])],
    "mount": [deployment(), mount("cache", "/cache", emptyDir={}), mount("files", "/cache", configMap={"name": "a"})],
    "resources": [
        deployment(),
        deployment(resources={"requests": {"memory": "64Mi"}}),
        deployment(resources={"requests": {"memory": "96Mi", "cpu": "100m"}}),
    ],
    "limit": [deployment(resources={"limits": {"memory": size}}) for size in ("64Mi", "96Mi", "128Mi")],
    "replicas": [deployment(), deployment(spec={"replicas": 2}), deployment(spec={"replicas": 3})],
    "rollout": [
        deployment(),
        deployment(spec={"minReadySeconds": 5}, pod={"terminationGracePeriodSeconds": 60}),
        deployment(spec={"strategy": {"rollingUpdate": {"maxSurge": 2}}}),
    ],
    "annotation": [deployment(), deployment(annotations={"team": "a"}), deployment(annotations={"tier": "b"})],
    "image": [deployment(image=image) for image in ("web", "shop", "store")],
    "keys": [config_map({"mode": "a"}), config_map({"mode": "b", "app.yaml": "x: 1\n"}), config_map({"level": "c"})],
}
