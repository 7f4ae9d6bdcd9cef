"""Which Role should hold the right that the API server refuses to a program, and what is missing there."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass

from incident_agents.diagnosis.absence import all_read
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.remedy import Remedy
from incident_commander.api import kinds
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields
from incident_commander.evidence.evidence import reference
from incident_commander.ports import Object

_GROUP = re.compile(r'in API group \\?"(?P<group>[^"\\]{0,253})\\?"')
_PLACE = re.compile(r'in the namespace \\?"(?P<place>[^"\\]{1,63})\\?"')
"""Without one it is "at the cluster scope", which no Role of a namespace can allow."""


_WITH = {"list": "list, watch", "watch": "list, watch"}
"""Clients that follow a kind do both: https://kubernetes.io/docs/reference/using-api/api-concepts/#efficient-detection-of-changes"""
_TO_LEAD = ("get", "create", "update")
"""What an election does with its Lease: ``Interface`` in k8s.io/client-go/tools/leaderelection/resourcelock."""


@dataclass(frozen=True, slots=True)
class Lacking:
    """``words`` go on after what it may not do."""

    words: str
    remedy: str
    cited: tuple[Citation, ...]


def lacking(case: Case, line: str, place: str, account: str, verb: str, resource: str) -> Lacking | None:
    """None where no binding was read. ``place``: the namespace of the account."""
    bindings = list(_bindings(case))
    if not bindings:
        return None
    group = match["group"] if (match := _GROUP.search(line)) is not None else ""
    within = match["place"] if (match := _PLACE.search(line)) is not None else ""
    verbs = ", ".join(_TO_LEAD) if resource == "leases" and verb in _TO_LEAD else _WITH.get(verb, verb)
    rule = f'apiGroups ["{group}"], resources [{resource}], verbs [{verbs}]'
    here = [binding for binding in bindings if _reaches(binding, within)]
    giving = [b for b in here if _allows(_role(case, b), group, resource, verb)]
    if any(_binds(binding, place, account) for binding in giving):
        return None  # it has the right by now
    for binding in giving:
        for other in fields.items(binding, "subjects"):
            if (other.get("kind"), other.get("name")) == ("ServiceAccount", account):
                return _astray(binding, fields.text(other, "namespace"), place)
    own = [binding for binding in here if _binds(binding, place, account)]
    roles = [(role, binding) for binding in own if (role := _role(case, binding)) is not None]
    if not roles and own:
        return _without_role(case, own[0])
    if not roles:
        kind = "Role" if within else "ClusterRole"
        words = f", for no {kind} that counts there is bound to it"
        unread = not all_read(case.evidence, kinds.CLUSTER_ROLE_BINDING)
        return (
            None
            if unread
            else Lacking(words, f"Create a binding of it to a {kind} with {rule}; if there was one, restore that.", ())
        )
    # Whoever reads something in that group, or most of all, is the one that was written for the program.
    role, binding = max(roles, key=lambda pair: (_knows(pair[0], group), len(fields.items(pair[0], "rules"))))
    name = f"{fields.text(role, 'kind')} {fields.name(role)}"
    return Lacking(
        f", for its {name} has no such rule",
        Remedy(f"Add to {name}: {rule}.", target=reference(role)),
        (citing.of_object(role, "rules"), citing.of_object(binding, "roleRef")),
    )


def cluster_wide(line: str, account: str, verb: str, resource: str) -> str:
    """What helps against a refusal "at the cluster scope", whatever is bound; empty for one within a namespace."""
    if "at the cluster scope" not in line:
        return ""
    return (
        f"If it should, let ServiceAccount {account} {verb} {resource} by a ClusterRole and a ClusterRoleBinding: it "
        "asks at the cluster scope, where no Role counts."
    )


def _astray(binding: Object, meant: str, place: str) -> Lacking:
    """It gives the right to an account of the same name, somewhere else."""
    name = f"{fields.text(binding, 'kind')} {fields.name(binding)}"
    return Lacking(
        f", for {name} gives that right to the account of that name in namespace {meant}",
        Remedy(
            f"Correct the subject of {name}: its ServiceAccount is in namespace {place}, not {meant}.",
            target=reference(binding),
        ),
        (citing.of_object(binding, "subjects"),),
    )


def _without_role(case: Case, binding: Object) -> Lacking | None:
    """It has a binding, and the role of that was deleted."""
    kind, name = (fields.text(binding, "roleRef", part) for part in ("kind", "name"))
    if not all_read(case.evidence, kinds.ROLE if kind == "Role" else kinds.CLUSTER_ROLE):
        return None
    bound = f"{fields.text(binding, 'kind')} {fields.name(binding)}"
    return Lacking(
        f", for {kind} {name} does not exist, which {bound} gives it",
        Remedy(f"Create {kind} {name} again: {bound} still names it.", target=f"{kind}/{name}", creates_target=True),
        (citing.of_object(binding, "roleRef"),),
    )


def _allows(role: Object | None, group: str, resource: str, verb: str) -> bool:
    """https://kubernetes.io/docs/reference/access-authn-authz/rbac/#referring-to-resources"""
    wanted = {"apiGroups": group, "resources": resource, "verbs": verb}
    return any(
        all({value, "*"} & {*fields.words(rule, key)} for key, value in wanted.items())
        and not fields.words(rule, "resourceNames")
        for rule in fields.items(role, "rules")
    )


def _bindings(case: Case) -> Iterator[Object]:
    yield from case.evidence.of(kinds.ROLE_BINDING)
    yield from case.evidence.of(kinds.CLUSTER_ROLE_BINDING)


def _binds(binding: Object, place: str, account: str) -> bool:
    return any(
        (one.get("kind"), one.get("name"), one.get("namespace") or fields.namespace(binding))
        == ("ServiceAccount", account, place)
        for one in fields.items(binding, "subjects")
    )


def _reaches(binding: Object, within: str) -> bool:
    """Whether it counts there; one without a namespace counts everywhere."""
    return fields.namespace(binding) in ("", within)


def _role(case: Case, binding: Object) -> Object | None:
    kind, name = fields.text(binding, "roleRef", "kind"), fields.text(binding, "roleRef", "name")
    return case.find(kinds.ROLE if kind == "Role" else kinds.CLUSTER_ROLE, fields.namespace(binding), name)


def _knows(role: Object, group: str) -> bool:
    return any(group in fields.words(rule, "apiGroups") for rule in fields.items(role, "rules"))
