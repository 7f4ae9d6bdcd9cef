"""Pods rejected for a missing ServiceAccount, Pod Security, a policy, a webhook or a terminating namespace.

Quotas have their own analyser. A rejection for a ServiceAccount that now exists is ignored: rollouts create
ServiceAccounts and Deployments together, and the controller retries.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field

from incident_agents._diagnosis.absence import is_fully_listed
from incident_agents._diagnosis.analysers.admission.commands import find_command_errors
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_workload_finding
from incident_agents._diagnosis.symptoms.pod_refusals import Refusal, has_uncreated_pods, iter_refusals
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.webhooks import failed_call
from incident_commander._facts.redaction.lines import clean_line
from incident_commander._facts.snapshot import citing
from incident_commander._lazy_regex import compile_lazily
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

QUESTION = Question(
    topic="admission and Pod Security",
    causes={
        Cause.ADMISSION_REFUSED,
        Cause.APPLICATION_ERROR,
        Cause.CONTROL_PLANE_DOWN,
        Cause.DISRUPTION_BLOCKED,
        Cause.NAMESPACE_TERMINATING,
        Cause.POD_SECURITY_REFUSED,
        Cause.SERVICE_ACCOUNT_MISSING,
    },
    needs=Needs(kinds=(kinds.REPLICA_SET,), events=True),
)

_ACCOUNT_NOT_FOUND = compile_lazily(
    r'service ?account "?(?P<name>[a-z0-9][-a-z0-9./]{0,252})"? not found', re.IGNORECASE
)
_POD_SECURITY = compile_lazily(r'violates PodSecurity "(?P<policy>[^"]{1,100})": (?P<what>[^\n]*)')
_WEBHOOK = re.compile(r'(?:admission webhook|failed calling webhook) "(?P<name>[^"]{1,253})"(?P<what>[^\n]*)')
_POLICY = re.compile(r"ValidatingAdmissionPolicy '(?P<name>[^']{1,253})'(?P<what>[^\n]*)")
_LIMIT_RANGE = compile_lazily(
    r"(?:maximum|minimum) [a-z./-]+ usage per (?:Container|Pod|PersistentVolumeClaim) is [^\n]*"
)
_TERMINATING = compile_lazily(r"because it is being terminated|namespace [^\n]{1,260} is being terminated")
_HOST_ACCESS = compile_lazily(r"host namespaces|hostPath|hostPort|privileged \(")
"""Violations that only the privileged level allows, regardless of the securityContext:
https://kubernetes.io/docs/concepts/security/pod-security-standards/
"""
_SECURITY_CONTEXT = compile_lazily(
    r"unable to validate against any (?:security context constraint|pod security policy)"
)
_CLASS_NOT_FOUND = compile_lazily(
    r'(?:RuntimeClass|PriorityClass) (?:with name )?"?(?P<name>[^"\s]{1,253})"? (?:was )?not found'
)
_REJECTED = estimate(Basis.REPORTED, "missing pods")


@dataclass(frozen=True, slots=True)
class _Reason:
    cause: Cause
    confidence: int
    description: str
    facts: dict[str, str] = field(default_factory=dict)


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding for each failed command and each workload whose pods are rejected, except by a quota."""
    yield from find_command_errors(case)
    for workload in case.workloads:
        rejections = list(iter_refusals(case, workload))
        for refusal in rejections:
            if failed_call(refusal.message) is not None:
                break  # handled by the webhooks analyser
            if (reason := _classify_rejection(case, workload, refusal)) is not None:
                yield _build_finding(case, workload, [refusal.citation], reason)
                break
        if (
            is_fully_listed(case.evidence, kinds.POD)
            and not any(r.message for r in rejections)
            and has_uncreated_pods(workload)
        ):
            account = fields.text(workload.object, "spec", "template", "spec", "serviceAccountName")
            if account not in ("", "default") and (
                confidence := _score_missing_account(case, workload, account)
            ) > estimate(Basis.REPORTED):
                yield _build_finding(
                    case, workload, [], _build_missing_account_reason(account, estimate(confidence, gaps=1))
                )


def _build_finding(case: Case, workload: Workload, citations: list[Citation], reason: _Reason) -> Finding:
    """Build the finding for a workload whose pods the API server rejects."""
    evidence = list(citations)
    if reason.cause is Cause.SERVICE_ACCOUNT_MISSING and workload.kind != "Pod":
        evidence.append(citing.cite_object(workload.object, "spec.template.spec.serviceAccountName"))
    if workload.kind == "Deployment":
        evidence.append(citing.cite_object(workload.object, "status.readyReplicas"))
    return build_workload_finding(
        reason.cause,
        workload,
        confidence=reason.confidence,
        summary=f"the API server rejects pods of {workload.ref}: {reason.description}",
        evidence=evidence,
        facts=reason.facts,
        affected=case.topology.list_owned(workload.object, kinds.REPLICA_SET),
    )


def _classify_rejection(case: Case, workload: Workload, refusal: Refusal) -> _Reason | None:
    """Map the API server's pod rejection message to a cause and confidence."""
    message = clean_line(refusal.message)
    if (account := _ACCOUNT_NOT_FOUND.search(message)) is not None:
        name = account["name"].rsplit("/", 1)[-1]
        return (
            _build_missing_account_reason(name, confidence)
            if (confidence := _score_missing_account(case, workload, name))
            else None
        )
    if (security := _POD_SECURITY.search(message)) is not None:
        facts = {"policy": security["policy"], "violation": security["what"]}
        if workload.kind == "DaemonSet" and _HOST_ACCESS.search(security["what"]):
            facts["remedy"] = (
                "Host access requires the privileged level. Use a dedicated namespace, or run: `kubectl label "
                f"namespace {workload.namespace} --overwrite pod-security.kubernetes.io/enforce=privileged`"
            )
        return _Reason(
            Cause.POD_SECURITY_REFUSED,
            _REJECTED,
            f"{security['policy']}: {security['what']}",
            facts,
        )
    if _SECURITY_CONTEXT.search(message):
        return _Reason(
            Cause.POD_SECURITY_REFUSED,
            _REJECTED,
            message,
            {"policy": "SecurityContextConstraints"},
        )
    if _TERMINATING.search(message):
        return _Reason(Cause.NAMESPACE_TERMINATING, _REJECTED, "its namespace is being deleted")
    for pattern in (_WEBHOOK, _POLICY):
        if (match := pattern.search(message)) is not None:
            facts = {"webhook": match["name"], "reason": match["what"].strip(" :")}
            return _Reason(Cause.ADMISSION_REFUSED, _REJECTED, f"{match['name']}{match['what']}", facts)
    if (limit := _LIMIT_RANGE.search(message)) is not None:
        facts = {"reason": limit[0], "remedy": f"Keep {workload.short_ref} within the LimitRange, or change the range."}
        return _Reason(Cause.ADMISSION_REFUSED, _REJECTED, limit[0], facts)
    if (missing := _CLASS_NOT_FOUND.search(message)) is not None:
        return _Reason(Cause.ADMISSION_REFUSED, _REJECTED, missing[0], {"reason": missing[0]})
    if "quota" in message:
        return None
    if "is forbidden" in message or "is invalid" in message or "denied the request" in message:
        return _Reason(
            Cause.ADMISSION_REFUSED,
            estimate(Basis.REPORTED, alternatives=1, gaps=1),
            message,
            {"reason": message},
        )
    return None


def _build_missing_account_reason(name: str, confidence: int) -> _Reason:
    description = f"its ServiceAccount {name} does not exist"
    return _Reason(Cause.SERVICE_ACCOUNT_MISSING, confidence, description, {"serviceAccount": name})


def _score_missing_account(case: Case, workload: Workload, name: str) -> int:
    """Return the confidence that the current pod template uses a missing ServiceAccount, or 0 if it does not."""
    # Every namespace has a default ServiceAccount, so finding none means they were not collected.
    collected = any(
        fields.namespace(account) == workload.namespace for account in case.evidence.list_objects(kinds.SERVICE_ACCOUNT)
    )
    if case.find(kinds.SERVICE_ACCOUNT, workload.namespace, name) is not None:
        return 0
    current_name = fields.text(workload.object, "spec", "template", "spec", "serviceAccountName")
    if current_name and current_name != name:
        return 0  # only an older revision used it
    return estimate(Basis.REPORTED, collected and is_fully_listed(case.evidence, kinds.SERVICE_ACCOUNT))
