"""Removes other namespaces' log lines, Events and configuration from a diagnosis. Object names and status remain."""

from collections.abc import Collection, Sequence
from difflib import SequenceMatcher

from incident_commander._facts.redaction.outbound import map_text
from incident_commander.api.cited_fields import CitedField
from incident_commander.api.statement import Citation, CitationKind, Diagnosis

OTHER_NAMESPACE = "[REDACTED:other-namespace]"
SHARED_NAMESPACES = frozenset({"kube-system", "kube-node-lease"})
"""Cluster infrastructure that every tenant depends on."""
MIN_QUOTE_LENGTH = 20


def confine_to_namespaces(diagnosis: Diagnosis, namespaces: Collection[str | None]) -> Diagnosis:
    """Hide content cited from outside ``namespaces``, including where a summary or a fact quotes it."""
    cited = [citation for hypothesis in diagnosis.hypotheses for citation in hypothesis.evidence]
    cited += [h.explanation.error for h in diagnosis.hypotheses if h.explanation and h.explanation.error]
    foreign = [citation for citation in dict.fromkeys(cited) if _is_foreign(citation, namespaces)]
    if not foreign:
        return diagnosis
    # Events are Kubernetes' own wording and mostly names, which summaries and facts need.
    quotes = [citation.value for citation in foreign if citation.kind is not CitationKind.EVENT]
    hidden = {"value": OTHER_NAMESPACE, "resource_version": None}
    hypotheses = []
    for hypothesis in diagnosis.hypotheses:
        texts = {"summary": hypothesis.summary, "facts": hypothesis.facts, "brief": hypothesis.brief}
        evidence = [c.model_copy(update=hidden) if c in foreign else c for c in hypothesis.evidence]
        update: dict[str, object] = {**map_text(texts, lambda text: _hide_quotes(text, quotes)), "evidence": evidence}
        if explanation := hypothesis.explanation:
            error = None if explanation.error in foreign else explanation.error
            link, scope = (_hide_quotes(text, quotes)[:256] for text in (explanation.link, explanation.scope))
            if any(citation in foreign for citation in (explanation.error, *hypothesis.evidence)):
                explanation = explanation.model_copy(update={"specifics": ""})
            if _hide_quotes(explanation.command, quotes) != explanation.command:
                explanation = explanation.model_copy(update={"command": "", "reading": ""})
            update["explanation"] = explanation.model_copy(update={"error": error, "link": link, "scope": scope})
        hypotheses.append(hypothesis.model_copy(update=update))
    return diagnosis.model_copy(update={"hypotheses": hypotheses})


def _is_foreign(citation: Citation, namespaces: Collection[str | None]) -> bool:
    """Return True if a citation quotes logs, Events or configuration from outside these and shared namespaces."""
    namespace = citation.source.namespace
    if not namespace or namespace in namespaces or namespace in SHARED_NAMESPACES:
        return False
    return citation.kind in (CitationKind.LOG, CitationKind.EVENT) or citation.has_field(CitedField.TENANT_CONTENT)


def _hide_quotes(text: str, quotes: Sequence[str]) -> str:
    """Replace the passages of ``text`` that repeat another namespace's content (``quotes``) with a marker."""
    for quote in quotes:
        for start, _, length in reversed(SequenceMatcher(None, text, quote, autojunk=False).get_matching_blocks()):
            if length >= MIN_QUOTE_LENGTH or (length == len(quote) and " " in quote):
                text = text[:start] + OTHER_NAMESPACE + text[start + length :]
    return text
