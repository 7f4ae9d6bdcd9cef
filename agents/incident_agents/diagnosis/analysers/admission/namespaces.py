"""A namespace is being deleted and does not come to an end: what remains in it, or what it waits for."""

from __future__ import annotations

import re
from collections.abc import Iterator

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, Needs, Question, of_object
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.topology.makers import custom
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.evidence import citing, fields
from incident_commander.evidence.lines import clean_line
from incident_commander.ports import Object

QUESTION = Question(
    topic="namespace deletion",
    causes={Cause.NAMESPACE_TERMINATING},
    needs=Needs(kinds=(kinds.NAMESPACE,)),
)

_WHY = (
    "NamespaceFinalizersRemaining",
    "NamespaceDeletionDiscoveryFailure",
    "NamespaceDeletionGroupVersionParsingFailure",
    "NamespaceDeletionContentFailure",
    "NamespaceContentRemaining",
)
"""In the order of what to look at first: content remains because of finalizers, or because an API does not answer."""


def analyse(case: Case) -> Iterator[Finding]:
    """One finding for each namespace with workloads that is Terminating."""
    for namespace in case.evidence.of(kinds.NAMESPACE):
        if fields.text(namespace, "status", "phase") != "Terminating":
            continue
        conditions = fields.items(namespace, "status", "conditions")
        holding = [
            (n, c)
            for type_ in _WHY
            for n, c in enumerate(conditions)
            if c.get("type") == type_ and c.get("status") == "True"
        ]
        name = fields.name(namespace)
        reason = clean_line(fields.text(holding[0][1], "message"))[:256] if holding else ""
        here = [w for w in case.workloads if w.namespace == name]
        if not here and case.evidence.namespace not in (None, name):
            continue  # somebody else's, and gone soon
        application = _application(case, namespace)
        taken = (
            f"; Argo CD application {application}, which is gone or goes, had it among its objects"
            if application
            else ""
        )
        unsaid = {
            "remedy": Remedy(
                explanation="Its conditions say what is left in it:", action=f"kubectl describe namespace {name}"
            )
        }
        yield of_object(
            Cause.NAMESPACE_TERMINATING,
            namespace,
            confidence=84 if holding else 66,
            summary=f"namespace {name} is being deleted: {reason or 'nothing says what it waits for'}{taken}",
            evidence=(
                citing.of_object(namespace, "status.phase"),
                *(citing.of_object(namespace, f"status.conditions[{n}].message") for n, _ in holding[:3]),
            ),
            facts={"reason": reason, **_remedy(reason), **_shared(name, application)} if reason else unsaid,
            about=here,
        )


_TRACKED = "argocd.argoproj.io/tracking-id"
"""https://argo-cd.readthedocs.io/en/stable/user-guide/resource_tracking/"""


def _application(case: Case, namespace: Object) -> str:
    """That of Argo CD which made it, where that one is being deleted too: with it goes whatever others have there."""
    name = fields.strings(namespace, "metadata", "annotations").get(_TRACKED, "").partition(":")[0]
    stays = any(
        fields.name(one) == name and not fields.text(one, "metadata", "deletionTimestamp")
        for one in custom(case)
        if fields.text(one, "kind") == "Application"
    )
    return "" if stays else name


def _shared(namespace: str, application: str) -> dict[str, str]:
    """What brings back those of other applications."""
    if not application:
        return {}
    return {
        "remedy": f"Let the deletion come to its end, then sync the other applications of {namespace} again; have none "
        "of them own a namespace that they share (syncOptions: CreateNamespace=true)."
    }


_SILENT = re.compile(r"(?:server APIs: |, )(?P<group>[a-z0-9.-]{1,200})/(?P<version>v\w{1,20}): ")
"""https://github.com/kubernetes/client-go/blob/master/discovery/discovery_client.go (ErrGroupDiscoveryFailed)"""
_HELD = re.compile(r"finalizers remaining: (?P<finalizer>\S{1,200}) in \d+ resource instances")


def _remedy(reason: str) -> dict[str, str]:
    """What it waits for: an API whose server is gone, or a controller that clears up."""
    if (silent := _SILENT.search(reason)) is not None:
        name = f"{silent['version']}.{silent['group']}"
        return {
            "remedy": Remedy(
                explanation="Nobody serves that API:",
                action=f"bring its server back, or, if it was removed for good: kubectl delete apiservice {name}",
            )
        }
    if (held := _HELD.search(reason)) is not None:
        return {
            "remedy": f"What remains waits for the controller that clears up {held['finalizer']}: let it run. If it "
            "is gone for good, take that finalizer off those objects, and clear up by hand."
        }
    return {}
