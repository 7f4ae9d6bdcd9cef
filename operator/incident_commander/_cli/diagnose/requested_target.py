"""Validate the requested target against the bundle, so that a typo is not reported as a finding."""

import re
from collections.abc import Sequence
from difflib import get_close_matches

from incident_agents._diagnosis.analysers.running.gone import cite_references
from incident_commander._cli.work.failure import CommandError, ExitCode
from incident_commander._cli.work.targets import parse_target
from incident_commander._core.ports.recording import UNNAMED
from incident_commander._facts.bundles.bundle import Bundle
from incident_commander._facts.bundles.folder import BundleFileError
from incident_commander._facts.bundles.layout import MANIFEST
from incident_commander._facts.collect.gaps import format_names
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.trim import is_well_formed
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import Citation, CitationKind, Diagnosis, Hypothesis

NOT_PASTED = "not pasted"
"""The gap reason for evidence that is missing from pasted input."""
_MAX_LISTED_NAMES = 12
"""The maximum number of names in an error message."""
_MAX_CITATIONS = 3
_PLACEHOLDER_NAME = re.compile(
    r"(?P<whose>(?:container|claim|pod|node|HPA|Deployment|Resource) )?(?P<pod>(?:Pod/)?(?:[\w.-]+/)?)"
    rf"\b{UNNAMED}(?:/{UNNAMED})?"
)


def resolve_target(bundle: Bundle, target: str | None, namespace: str | None, operation: str) -> TargetRef | None:
    """Resolve the target argument. Raises ``CommandError`` if the namespace is ambiguous or not in the bundle."""
    parsed = parse_target(target, operation) if target is not None else None
    if namespace is not None and namespace not in bundle.namespaces:
        available = format_names(sorted(bundle.namespaces), _MAX_LISTED_NAMES) or "only cluster-scoped objects"
        problem = f"the bundle has no data for namespace {namespace}; it has {available}"
        raise CommandError(operation, problem, "pass one of these with -n, or omit -n", ExitCode.NOT_FOUND)
    if parsed is None:
        return None
    kind, name = parsed
    if not kind.namespaced:
        namespace = None
    elif namespace is None:
        namespaces = bundle.captured_namespaces or bundle.namespaces
        if len(namespaces) != 1:
            problem = (
                f"the namespace of {target} is ambiguous; the bundle has: "
                f"{format_names(sorted(namespaces), _MAX_LISTED_NAMES) or 'none'}"
            )
            raise CommandError(operation, problem, "add -n NAMESPACE", ExitCode.USAGE)
        (namespace,) = namespaces
    return TargetRef(api_version=kind.api_version, kind=kind.kind, namespace=namespace, name=name)


def require_known_target(bundle: Bundle, evidence: Evidence, target: TargetRef, operation: str) -> None:
    """Raise ``CommandError`` if the kind was captured but the bundle neither contains nor references the object."""
    kind = kinds.find_kind(target.api_version, target.kind)
    if (
        kind is None
        or not evidence.was_collected(kind)
        or evidence.find(kind, target.namespace, target.name) is not None
    ):
        return
    if cite_references(evidence, target, evidence.alerts) or cite_target_references(bundle, target):
        return
    names = {
        fields.name(o)
        for o in evidence.list_objects(kind)
        if not kind.namespaced or fields.namespace(o) == target.namespace
    }
    suggestions = get_close_matches(target.name, sorted(names), n=3)
    location = f" in namespace {target.namespace}" if target.namespace else ""
    available = (
        f"available: {format_names(sorted(names), _MAX_LISTED_NAMES)}" if names else f"it has no {target.kind} objects"
    )
    advice = (
        f"did you mean {' or '.join(f'{kind.kind.lower()}/{n}' for n in suggestions)}?"
        if suggestions
        else "check the name"
    )
    problem = f"the bundle has no {target.kind} {target.name}{location} and no reference to it; {available}"
    raise CommandError(operation, problem, advice, ExitCode.NOT_FOUND)


def cite_target_references(bundle: Bundle, target: TargetRef) -> list[Citation]:
    """Cite the Incidents and the bundle manifest that name the object as their target."""
    try:
        incidents = [incident for incident in bundle.objects(kinds.INCIDENT) if is_well_formed(incident)]
    except BundleFileError:
        incidents = []
    target_key = (target.kind, target.namespace or "", target.name)
    citations = [
        citing.cite_object(incident, "spec.targetRef.name")
        for incident in incidents
        if tuple(fields.text(incident, "spec", "targetRef", key) for key in ("kind", "namespace", "name")) == target_key
    ]
    if bundle.target is not None and str(bundle.target) == str(target):
        citations.append(
            Citation(
                kind=CitationKind.NOTE, ref=MANIFEST, path="target.name", value=citing.redact_and_truncate(target.name)
            )
        )
    return citations[:_MAX_CITATIONS]


def add_target_references(diagnosis: Diagnosis, bundle: Bundle) -> Diagnosis:
    """Add citations to TargetGone hypotheses that have no other evidence."""

    def add_citations(hypothesis: Hypothesis) -> Hypothesis:
        if hypothesis.cause is not Cause.TARGET_GONE or hypothesis.evidence or hypothesis.object is None:
            return hypothesis
        return hypothesis.model_copy(update={"evidence": cite_target_references(bundle, hypothesis.object)})

    return diagnosis.model_copy(update={"hypotheses": [add_citations(h) for h in diagnosis.hypotheses]})


def remove_placeholders(diagnosis: Diagnosis, bundle: Bundle) -> Diagnosis:
    """Remove placeholder names and inferred fields from a diagnosis of pasted text.

    If no citation remains, cite the Events from which the objects were inferred.
    """
    implied = bundle.implied
    if implied is None:
        return diagnosis
    events = [event for event in bundle.objects(kinds.EVENT) if fields.text(event, "type") == "Warning"]

    def was_pasted(citation: Citation) -> bool:
        """Return False if the citation refers to a null field, or to an inferred object or field."""
        refs = {
            citation.ref,
            f"{citation.ref} {(citation.path or '').partition('[')[0]}",
        }  # the object, or a list of its fields
        return citation.kind is not CitationKind.OBJECT or (implied.isdisjoint(refs) and citation.value != "null")

    def filter_citations(evidence: Sequence[Citation]) -> list[Citation]:
        """Return the citations of pasted data or, if there are none, cite the same objects' Events."""
        pasted = [citation for citation in evidence if was_pasted(citation)]
        missing = {citation.ref for citation in evidence} if not pasted else set()
        return (
            pasted
            or [event_citation for event in events if (event_citation := citing.cite_event(event)).ref in missing][
                :_MAX_CITATIONS
            ]
        )

    def clean_hypothesis(hypothesis: Hypothesis) -> Hypothesis:
        """Return a copy of a hypothesis without placeholder names and citations of inferred data."""
        return hypothesis.model_copy(
            update={
                "object": hypothesis.object if hypothesis.object is None or hypothesis.object.name != UNNAMED else None,
                "summary": _PLACEHOLDER_NAME.sub(_replace_placeholder, hypothesis.summary),
                "facts": {
                    fact: _PLACEHOLDER_NAME.sub(_replace_placeholder, value)
                    for fact, value in hypothesis.facts.items()
                    if _is_usable_without_name(value)
                },
                "evidence": filter_citations(hypothesis.evidence),
            }
        )

    return diagnosis.model_copy(update={"hypotheses": [clean_hypothesis(h) for h in diagnosis.hypotheses]})


def _is_usable_without_name(value: str) -> bool:
    """Return False for a command or a bare value that contains the placeholder name."""
    return UNNAMED not in value or (" " in value and "kubectl " not in value)


def _replace_placeholder(match: re.Match[str]) -> str:
    """Replace a placeholder name with a phrase such as ``the container``, or with the pod of ``web-1/unnamed``."""
    pod, kind = match["pod"].removesuffix("/"), (match["whose"] or "").strip()
    if kind:
        return f"the {kind if kind.isupper() else kind.lower()}"
    return pod if pod and "Pod/" not in match["pod"] else "the application"
