"""Namespaces stuck in Terminating, and the resources, finalizers or APIs that block their deletion."""

import re
from collections.abc import Iterator

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_object_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.topology.custom_owners import iter_custom_resources
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.lines import clean_line
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.causes import Cause

QUESTION = Question(
    topic="namespace deletion",
    causes={Cause.NAMESPACE_TERMINATING},
    needs=Needs(kinds=(kinds.NAMESPACE,)),
)

_BLOCKING_CONDITIONS = (
    "NamespaceFinalizersRemaining",
    "NamespaceDeletionDiscoveryFailure",
    "NamespaceDeletionGroupVersionParsingFailure",
    "NamespaceDeletionContentFailure",
    "NamespaceContentRemaining",
)
"""Root causes come first: content remains because of finalizers or an unavailable API."""


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding for each Terminating namespace that is in scope or contains workloads."""
    for namespace in case.evidence.list_objects(kinds.NAMESPACE):
        if fields.text(namespace, "status", "phase") != "Terminating":
            continue
        conditions = fields.items(namespace, "status", "conditions")
        blocking = [
            (n, c)
            for type_ in _BLOCKING_CONDITIONS
            for n, c in enumerate(conditions)
            if c.get("type") == type_ and c.get("status") == "True"
        ]
        name = fields.name(namespace)
        reason = clean_line(fields.text(blocking[0][1], "message"))[:256] if blocking else ""
        workloads = [w for w in case.workloads if w.namespace == name]
        if not workloads and case.evidence.namespace not in (None, name):
            continue  # unrelated to this incident
        application = _find_deleted_application(case, namespace)
        argo_note = (
            f"; it belongs to Argo CD application {application}, which is deleted or being deleted"
            if application
            else ""
        )
        fallback_facts = {
            "remedy": Remedy(
                explanation="The namespace conditions list the remaining resources:",
                action=f"`kubectl describe namespace {name}`",
            )
        }
        yield build_object_finding(
            Cause.NAMESPACE_TERMINATING,
            namespace,
            confidence=estimate(Basis.OBSERVED, blocking, alternatives=not blocking),
            summary=(
                f"namespace {name} is being deleted: "
                f"{reason or 'no condition reports what blocks the deletion'}{argo_note}"
            ),
            evidence=(
                citing.cite_object(namespace, "status.phase"),
                *(citing.cite_object(namespace, f"status.conditions[{n}].message") for n, _ in blocking[:3]),
            ),
            facts={"reason": reason, **_advise_on_blocker(reason), **_advise_on_shared_namespace(name, application)}
            if reason
            else fallback_facts,
            affected=workloads,
        )


_TRACKING_ANNOTATION = "argocd.argoproj.io/tracking-id"
"""https://argo-cd.readthedocs.io/en/stable/user-guide/resource_tracking/"""


def _find_deleted_application(case: Case, namespace: Object) -> str:
    """Return the name of the deleted or terminating Argo CD Application that owns the namespace, or "".

    Deleting such an Application also deletes other applications' resources in the namespace.
    """
    name = fields.strings(namespace, "metadata", "annotations").get(_TRACKING_ANNOTATION, "").partition(":")[0]
    is_active = any(
        fields.name(obj) == name and not fields.text(obj, "metadata", "deletionTimestamp")
        for obj in iter_custom_resources(case)
        if fields.text(obj, "kind") == "Application"
    )
    return "" if is_active else name


def _advise_on_shared_namespace(namespace: str, application: str) -> dict[str, str]:
    """Return advice for restoring the other Argo CD applications that shared the namespace."""
    if not application:
        return {}
    return {
        "remedy": (
            f"Let the deletion finish, then sync the other applications in {namespace} again. No application should "
            "own a shared namespace: use syncOptions CreateNamespace=true instead."
        )
    }


_DISCOVERY_FAILED = re.compile(r"(?:server APIs: |, )(?P<group>[a-z0-9.-]{1,200})/(?P<version>v\w{1,20}): ")
"""https://github.com/kubernetes/client-go/blob/master/discovery/discovery_client.go (ErrGroupDiscoveryFailed)"""
_FINALIZERS_REMAINING = re.compile(r"finalizers remaining: (?P<finalizer>\S{1,200}) in \d+ resource instances")


def _advise_on_blocker(reason: str) -> dict[str, str]:
    """Return advice for a deletion blocked by an unavailable aggregated API or a finalizer."""
    if (api := _DISCOVERY_FAILED.search(reason)) is not None:
        name = f"{api['version']}.{api['group']}"
        return {
            "remedy": Remedy(
                explanation="The aggregated API is unavailable.",
                action=f"Restore its server or, if it was uninstalled, run: `kubectl delete apiservice {name}`",
            )
        }
    if (remaining := _FINALIZERS_REMAINING.search(reason)) is not None:
        return {
            "remedy": (
                f"Restore the controller that handles finalizer {remaining['finalizer']}. If it was uninstalled, "
                "remove the finalizer from the remaining objects and clean up manually."
            )
        }
    return {}
