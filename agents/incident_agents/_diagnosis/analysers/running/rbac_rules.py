"""Identification of the missing RBAC rule or binding behind a Forbidden response from the API server."""

import re
from collections.abc import Iterator
from dataclasses import dataclass

from incident_agents._diagnosis.absence import is_fully_listed
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.remedy import Remedy
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import reference
from incident_commander.api import kinds
from incident_commander.api.statement import Citation

_GROUP = re.compile(r'in API group \\?"(?P<group>[^"\\]{0,253})\\?"')
_NAMESPACE = re.compile(r'in the namespace \\?"(?P<namespace>[^"\\]{1,63})\\?"')
"""Absent for requests "at the cluster scope", which a namespaced Role cannot allow."""


_RELATED_VERBS = {"list": "list, watch", "watch": "list, watch"}
"""Informers need both verbs:
https://kubernetes.io/docs/reference/using-api/api-concepts/#efficient-detection-of-changes
"""
_LEADER_ELECTION_VERBS = ("get", "create", "update")
"""Verbs that leader election uses on its Lease: ``Interface`` in
k8s.io/client-go/tools/leaderelection/resourcelock.
"""


@dataclass(frozen=True, slots=True)
class MissingPermission:
    """The reason that a permission is missing. ``description`` follows the denied action in the summary."""

    description: str
    remedy: str
    citations: tuple[Citation, ...]


def find_missing_permission(
    case: Case, line: str, namespace: str, account: str, verb: str, resource: str
) -> MissingPermission | None:
    """Explain why the ServiceAccount lacks a permission, or return None if the collected bindings do not show why.

    ``namespace`` is the ServiceAccount's namespace.
    """
    bindings = list(_list_bindings(case))
    if not bindings:
        return None
    group = match["group"] if (match := _GROUP.search(line)) is not None else ""
    request_namespace = match["namespace"] if (match := _NAMESPACE.search(line)) is not None else ""
    verbs = (
        ", ".join(_LEADER_ELECTION_VERBS)
        if resource == "leases" and verb in _LEADER_ELECTION_VERBS
        else _RELATED_VERBS.get(verb, verb)
    )
    rule = f'apiGroups ["{group}"], resources [{resource}], verbs [{verbs}]'
    applicable = [binding for binding in bindings if _applies_in(binding, request_namespace)]
    granting = [b for b in applicable if _allows(_find_role(case, b), group, resource, verb)]
    if any(_has_subject(binding, namespace, account) for binding in granting):
        return None  # the permission has since been granted
    for binding in granting:
        for subject in fields.items(binding, "subjects"):
            if (subject.get("kind"), subject.get("name")) == ("ServiceAccount", account):
                return _describe_wrong_namespace(binding, fields.text(subject, "namespace"), namespace)
    account_bindings = [binding for binding in applicable if _has_subject(binding, namespace, account)]
    roles = [(role, binding) for binding in account_bindings if (role := _find_role(case, binding)) is not None]
    if not roles and account_bindings:
        return _describe_missing_role(case, account_bindings[0])
    if not roles:
        kind = "Role" if request_namespace else "ClusterRole"
        reason = f", because no {kind} is bound to it in that scope"
        incomplete = not is_fully_listed(case.evidence, kinds.CLUSTER_ROLE_BINDING)
        return (
            None
            if incomplete
            else MissingPermission(
                reason,
                f"Bind the ServiceAccount to a {kind} with {rule}, or restore the binding if it was deleted.",
                (),
            )
        )
    # The application's own role is probably the one that covers this API group, or else has the most rules.
    role, binding = max(roles, key=lambda pair: (_has_api_group(pair[0], group), len(fields.items(pair[0], "rules"))))
    name = f"{fields.text(role, 'kind')} {fields.name(role)}"
    return MissingPermission(
        f", because its {name} has no such rule",
        Remedy(f"Add to {name}: {rule}.", target=reference(role)),
        (citing.cite_object(role, "rules"), citing.cite_object(binding, "roleRef")),
    )


def cluster_scope_advice(line: str, account: str, verb: str, resource: str) -> str:
    """Return advice for a request denied "at the cluster scope", or an empty string for a namespaced request."""
    if "at the cluster scope" not in line:
        return ""
    return (
        f"If intended, allow ServiceAccount {account} to {verb} {resource} with a ClusterRole and a "
        "ClusterRoleBinding: a Role does not apply at the cluster scope."
    )


def _describe_wrong_namespace(binding: Object, subject_namespace: str, namespace: str) -> MissingPermission:
    """Describe a binding whose subject has the right name but the wrong namespace."""
    name = f"{fields.text(binding, 'kind')} {fields.name(binding)}"
    return MissingPermission(
        f", because {name} grants the permission to the ServiceAccount of that name in namespace {subject_namespace}",
        Remedy(
            f"Correct the subject of {name}: its ServiceAccount is in namespace {namespace}, not {subject_namespace}.",
            target=reference(binding),
        ),
        (citing.cite_object(binding, "subjects"),),
    )


def _describe_missing_role(case: Case, binding: Object) -> MissingPermission | None:
    """Describe a binding whose role does not exist, or return None if not all roles were collected."""
    kind, name = (fields.text(binding, "roleRef", part) for part in ("kind", "name"))
    if not is_fully_listed(case.evidence, kinds.ROLE if kind == "Role" else kinds.CLUSTER_ROLE):
        return None
    binding_name = f"{fields.text(binding, 'kind')} {fields.name(binding)}"
    return MissingPermission(
        f", because {kind} {name}, referenced by {binding_name}, does not exist",
        Remedy(
            f"Recreate {kind} {name}: {binding_name} still references it.", target=f"{kind}/{name}", creates_target=True
        ),
        (citing.cite_object(binding, "roleRef"),),
    )


def _allows(role: Object | None, group: str, resource: str, verb: str) -> bool:
    """Return True if the role allows the verb on all objects of the resource.

    https://kubernetes.io/docs/reference/access-authn-authz/rbac/#referring-to-resources
    """
    wanted = {"apiGroups": group, "resources": resource, "verbs": verb}
    return any(
        all({value, "*"} & {*fields.get_strings(rule, key)} for key, value in wanted.items())
        and not fields.get_strings(rule, "resourceNames")
        for rule in fields.items(role, "rules")
    )


def _list_bindings(case: Case) -> Iterator[Object]:
    yield from case.evidence.list_objects(kinds.ROLE_BINDING)
    yield from case.evidence.list_objects(kinds.CLUSTER_ROLE_BINDING)


def _has_subject(binding: Object, namespace: str, account: str) -> bool:
    return any(
        (subject.get("kind"), subject.get("name"), subject.get("namespace") or fields.namespace(binding))
        == ("ServiceAccount", account, namespace)
        for subject in fields.items(binding, "subjects")
    )


def _applies_in(binding: Object, namespace: str) -> bool:
    """Return True if the binding applies in the namespace. A ClusterRoleBinding applies everywhere."""
    return fields.namespace(binding) in ("", namespace)


def _find_role(case: Case, binding: Object) -> Object | None:
    kind, name = fields.text(binding, "roleRef", "kind"), fields.text(binding, "roleRef", "name")
    return case.find(kinds.ROLE if kind == "Role" else kinds.CLUSTER_ROLE, fields.namespace(binding), name)


def _has_api_group(role: Object, group: str) -> bool:
    return any(group in fields.get_strings(rule, "apiGroups") for rule in fields.items(role, "rules"))
