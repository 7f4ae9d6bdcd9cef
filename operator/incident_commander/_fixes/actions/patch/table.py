"""The kinds and fields that a patch may change. The admission policy and the reference are generated from them.

Every rule is symmetric, so the undo of an allowed patch is allowed too.
"""

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from incident_commander._facts.kube import fields
from incident_commander._fixes.actions.fields import pointer
from incident_commander.api import kinds


@dataclass(frozen=True, slots=True)
class Keys:
    """A map in which the keys that match a regular expression may change."""

    pattern: str


@dataclass(frozen=True, slots=True)
class Containers:
    """A list whose items may be edited, but not added, removed or reordered."""

    rule: Rule


@dataclass(frozen=True, slots=True)
class ItemsWithout:
    """A list that may change freely, except for the items that have the field at ``path``."""

    path: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class Volumes:
    """A list of volumes or mounts, in which those of ``VOLUME_TYPES`` without mount propagation may change."""


type Rule = Mapping[str, Rule] | Keys | Containers | ItemsWithout | Volumes | None
"""A mapping lists the fields that may change. None allows any value."""
VOLUME_TYPES = ("configMap", "downwardAPI", "emptyDir")


def _allow(names: str = "", **nested: Rule) -> dict[str, Rule]:
    return {**dict.fromkeys(names.split()), **nested}


# The kubelet sends these requests from the node's network, so their host is fixed.
_HANDLER = _allow("exec", httpGet=_allow("httpHeaders path port scheme"), tcpSocket=_allow("port"))
_PROBE = _HANDLER | _allow(
    "failureThreshold grpc initialDelaySeconds periodSeconds successThreshold terminationGracePeriodSeconds"
    " timeoutSeconds"
)
_HOOK = _HANDLER | _allow("sleep")
_AMOUNTS = _allow("cpu ephemeral-storage memory")
_CONTAINERS = Containers(
    _allow(
        "args command image imagePullPolicy workingDir",
        env=ItemsWithout(("valueFrom", "secretKeyRef")),
        envFrom=ItemsWithout(("secretRef",)),
        ports=ItemsWithout(("hostPort",)),
        volumeMounts=Volumes(),
        resources=_allow(limits=_AMOUNTS, requests=_AMOUNTS),
        lifecycle=_allow(postStart=_HOOK, preStop=_HOOK),
        livenessProbe=_PROBE,
        readinessProbe=_PROBE,
        startupProbe=_PROBE,
    )
)
POD_TEMPLATE = _allow(
    # Other prefixes belong to controllers, which grant cloud identities or inject containers on seeing them.
    metadata=_allow(labels=Keys("(app[.]kubernetes[.]io/)?[^/]+"), annotations=Keys("(checksum/)?[^/]+")),
    spec=_allow(
        "affinity dnsConfig dnsPolicy enableServiceLinks hostAliases nodeSelector restartPolicy"
        " terminationGracePeriodSeconds tolerations topologySpreadConstraints",
        volumes=Volumes(),
        containers=_CONTAINERS,
        initContainers=_CONTAINERS,
    ),
)
_WORKLOAD = _allow("minReadySeconds", template=POD_TEMPLATE)
_JOB = _allow("activeDeadlineSeconds backoffLimit ttlSecondsAfterFinished", template=POD_TEMPLATE)
_NGINX_TUNING = Keys(
    "nginx[.]ingress[.]kubernetes[.]io/"
    "(backend-protocol|limit-(connections|rpm|rps)|proxy-(body|buffer)-size|proxy-(connect|read|send)-timeout)"
)

ALLOWED_FIELDS: Mapping[kinds.Kind, Rule] = {
    kinds.DEPLOYMENT: _allow(spec=_WORKLOAD | _allow("progressDeadlineSeconds replicas strategy")),
    kinds.STATEFUL_SET: _allow(spec=_WORKLOAD | _allow("replicas updateStrategy")),
    kinds.DAEMON_SET: _allow(spec=_WORKLOAD | _allow("updateStrategy")),
    kinds.CRON_JOB: _allow(
        spec=_allow(
            "concurrencyPolicy schedule startingDeadlineSeconds suspend timeZone", jobTemplate=_allow(spec=_JOB)
        )
    ),
    kinds.CONFIG_MAP: _allow("data"),
    kinds.SERVICE: _allow(
        spec=_allow(
            "internalTrafficPolicy ports publishNotReadyAddresses selector sessionAffinity sessionAffinityConfig"
            " trafficDistribution"
        )
    ),
    kinds.INGRESS: _allow(
        metadata=_allow(annotations=_NGINX_TUNING), spec=_allow("defaultBackend ingressClassName rules")
    ),
    kinds.HTTP_ROUTE: _allow(spec=_allow("hostnames rules")),
    kinds.HORIZONTAL_POD_AUTOSCALER: _allow(spec=_allow("behavior maxReplicas metrics minReplicas")),
}
PATCHABLE_KINDS = {kind.kind: kind for kind in ALLOWED_FIELDS}


def iter_violations(rule: Rule, old: Any, new: Any, path: str = "", pods: tuple[Any, Any] = ({}, {})) -> Iterator[str]:
    """Describe each difference that the rule does not allow. ``pods`` are the enclosing pod specs."""
    if rule is None or old == new:
        return
    expected: Any = dict if isinstance(rule, Mapping | Keys) else list
    old, new = (expected() if side is None else side for side in (old, new))
    if type(new) is not expected or (expected is list and not all(isinstance(item, dict) for item in new)):
        yield f"{path} to anything but {'an object' if expected is dict else 'a list of objects'}"
    elif isinstance(rule, Mapping):
        for key in sorted(key for key in {*old, *new} if old.get(key) != new.get(key)):
            if key in rule:
                enclosing = (old, new) if "volumes" in rule else pods
                yield from iter_violations(rule[key], old.get(key), new.get(key), path + pointer(key), enclosing)
            else:
                member, allowed = _find_changed_member(old.get(key), new.get(key)), ", ".join(sorted(rule))
                yield f"{path}{pointer(key)}{member} (in {path or 'this kind'}, only {allowed} may change)"
    elif isinstance(rule, Keys):
        changed = sorted(key for key in {*old, *new} if old.get(key) != new.get(key))
        yield from (f"the key {key} in {path}" for key in changed if not re.fullmatch(rule.pattern, key))
    elif isinstance(rule, Containers):
        names = [item.get("name") for item in old]
        if names != [item.get("name") for item in new]:
            yield f"the names or order of {path} (now {', '.join(names) or 'empty'})"
            return
        for index, (before, after) in enumerate(zip(old, new, strict=True)):
            yield from iter_violations(rule.rule, before, after, path + pointer(index), pods)
    elif _list_protected(rule, old, pods[0]) != _list_protected(rule, new, pods[1]):
        yield f"the items of {path} that {describe_protected(rule)}"


def _find_changed_member(old: Any, new: Any) -> str:
    """Return the pointer to the first member in which two different objects differ, or else an empty one."""
    sides = [side for side in (old, new) if side is not None]
    if all(isinstance(side, dict) for side in sides):
        for key in sorted({key for side in sides for key in side}):
            if fields.value(old, key) != fields.value(new, key):
                return pointer(key) + _find_changed_member(fields.value(old, key), fields.value(new, key))
    return ""


def describe_protected(rule: ItemsWithout | Volumes) -> str:
    """Complete the phrase "the items that" for the list items that may not change."""
    if isinstance(rule, ItemsWithout):
        return f"have {'.'.join(rule.path)}"
    return f"use mountPropagation or a volume type other than {', '.join(VOLUME_TYPES)}"


def _list_protected(rule: ItemsWithout | Volumes, items: list[Any], pod: Any) -> list[Any]:
    if isinstance(rule, ItemsWithout):
        return [item for item in items if fields.value(item, *rule.path) is not None]
    plain = [volume.get("name") for volume in fields.items(pod, "volumes") if set(volume) <= {"name", *VOLUME_TYPES}]
    return [item for item in items if item.get("name") not in plain or "mountPropagation" in item]
