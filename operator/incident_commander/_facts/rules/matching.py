"""Matching of users' rules against log lines, Events and conditions. Pure."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from functools import partial
from itertools import chain, zip_longest

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.owners import list_pods
from incident_commander._facts.redaction.lines import MAX_LINE
from incident_commander._facts.rules.validation import CompiledRule
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.echoes import hide_echoes
from incident_commander._facts.snapshot.evidence import Evidence, Log, reference
from incident_commander.api import kinds
from incident_commander.api.diagnosis_rule import RuleSource
from incident_commander.api.statement import Citation, Diagnosis, RuleMatch

_MAX_TEXT_LENGTH = 256


@dataclass(frozen=True, slots=True)
class Message:
    """A text that rules can match, and the object that it is about."""

    source: RuleSource
    subject: Object
    text: str
    cite: Callable[[], Citation]

    def matches(self, compiled: CompiledRule) -> bool:
        """Return True if the rule's source, namespace, selector and pattern all match."""
        rule = compiled.rule
        return (
            rule.source is self.source
            and rule.namespace in (None, fields.namespace(self.subject) or None)
            and rule.labels.items() <= fields.mapping(self.subject, "metadata", "labels").items()
            and bool(compiled.search(self.text[:MAX_LINE].encode(errors="replace")))
        )


class Messages:
    """The messages in a snapshot of evidence."""

    def __init__(self, evidence: Evidence) -> None:
        self._evidence = evidence
        self._objects = {reference(obj): obj for objects in evidence.objects.values() for obj in objects}

    def from_line(self, log: Log, line: str) -> Message:
        """Build the message for a log line."""
        subject = self._find_subject("Pod", log.namespace, log.pod)
        return Message(RuleSource.LOG, subject, line, partial(citing.cite_log, log, line))

    def from_event(self, event: Object) -> Message:
        """Build the message for an Event."""
        subject = self._find_subject(*(fields.text(event, "involvedObject", k) for k in ("kind", "namespace", "name")))
        return Message(RuleSource.EVENT, subject, _format_reason(event), partial(citing.cite_event, event))

    def from_condition(self, obj: Object, index: int) -> Message:
        """Build the message for one of an object's status conditions."""
        condition = fields.mapping(obj, "status", "conditions", index)
        text = f"{fields.text(condition, 'type')}={fields.text(condition, 'status')} {_format_reason(condition)}"
        path = f"status.conditions[{index}].{'message' if condition.get('message') else 'status'}"
        return Message(RuleSource.CONDITION, obj, text, partial(citing.cite_object, obj, path))

    def select_relevant(self, diagnosis: Diagnosis) -> Iterator[Message]:
        """Yield the messages about the target, the suspected objects and their pods; all without a target.

        Logs come last and newest line first, so that a deadline cuts off only old lines.
        """
        evidence = self._evidence
        refs = {str(ref) for ref in (evidence.target, *(h.object for h in diagnosis.hypotheses)) if ref}
        refs |= {
            reference(p) for ref in refs & self._objects.keys() for p in list_pods(self._objects[ref], evidence.objects)
        }
        refs |= {c.source.object_ref for h in diagnosis.hypotheses for c in h.evidence}

        def is_relevant(ref: str) -> bool:
            return evidence.target is None or ref in refs

        yield from (
            m for m in map(self.from_event, evidence.list_objects(kinds.EVENT)) if is_relevant(reference(m.subject))
        )
        for obj in (obj for ref, obj in self._objects.items() if is_relevant(ref)):
            yield from (self.from_condition(obj, n) for n in range(len(fields.items(obj, "status", "conditions"))))
        logs = [log for log in evidence.logs if is_relevant(f"Pod/{log.namespace}/{log.pod}")]
        tails = (map(partial(self.from_line, log), reversed(log.lines)) for log in logs)
        yield from filter(None, chain.from_iterable(zip_longest(*tails)))

    def _find_subject(self, kind: str, namespace: str, name: str) -> Object:
        """Return the named object from the evidence, or a placeholder without labels if it was not collected."""
        placeholder = {"kind": kind, "metadata": {"namespace": namespace, "name": name}}
        return self._objects.get(reference(placeholder), placeholder)


def _format_reason(obj: Object) -> str:
    return f"{fields.text(obj, 'reason')}: {fields.text(obj, 'message')}"


def find_advice(
    rules: Sequence[CompiledRule], evidence: Evidence, diagnosis: Diagnosis, in_time: Callable[[], bool] = lambda: True
) -> list[RuleMatch]:
    """Return each rule's first match, advice before noise. Noise is reported only if the diagnosis cites it."""
    if not rules:
        return []
    cited = {(c.ref, c.value) for hypothesis in diagnosis.hypotheses for c in hypothesis.evidence}
    matches: dict[int, Message] = {}
    noise_first = sorted(enumerate(rules), key=lambda pair: not pair[1].rule.ignore)
    for message in Messages(evidence).select_relevant(diagnosis):
        for index, compiled in noise_first:
            if in_time() and message.matches(compiled):
                if index not in matches and (not compiled.rule.ignore or _is_cited(message, cited)):
                    matches[index] = message
                if compiled.rule.ignore:
                    break
        if len(matches) == len(rules) or not in_time():
            break
    return build_matches(((rules[index], message) for index, message in matches.items()), evidence)


def _is_cited(message: Message, cited: set[tuple[str, str]]) -> bool:
    citation = message.cite()
    return (citation.ref, citation.value) in cited


def build_matches(pairs: Iterable[tuple[CompiledRule, Message]], evidence: Evidence) -> list[RuleMatch]:
    """Convert matched messages to redacted single-line text, advice before noise."""
    clean = partial(citing.redact_and_truncate, limit=_MAX_TEXT_LENGTH)
    matches = [
        RuleMatch(
            rule=clean(compiled.rule.name),
            meaning=clean(compiled.rule.meaning),
            remedy=clean(compiled.rule.remedy),
            link=clean(compiled.rule.link),
            noise=compiled.rule.ignore,
            object=clean(reference(message.subject)),
            quote=clean(hide_echoes(message.cite().value, evidence)),
        )
        for compiled, message in pairs
    ]
    return sorted(matches, key=lambda match: (match.noise, match.rule))
