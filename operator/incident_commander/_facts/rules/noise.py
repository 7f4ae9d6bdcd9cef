"""Removal of known noise from evidence. An import contract limits this to read-only commands."""

from collections.abc import Sequence
from dataclasses import replace

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.rules.matching import Message, Messages, build_matches
from incident_commander._facts.rules.validation import CompiledRule
from incident_commander._facts.snapshot.evidence import Evidence, Log
from incident_commander.api import kinds
from incident_commander.api.statement import RuleMatch


def remove_noise(rules: Sequence[CompiledRule], evidence: Evidence) -> tuple[Evidence, list[RuleMatch]]:
    """Return a copy of the evidence without known noise, and a sample of what each rule removed."""
    noise_rules = [compiled for compiled in rules if compiled.rule.ignore]
    if not noise_rules:
        return evidence, []
    messages, samples = Messages(evidence), dict[int, Message]()

    def is_signal(message: Message) -> bool:
        """Return True if no ignore rule matches the message; otherwise store it as that rule's sample."""
        index = next((n for n, compiled in enumerate(noise_rules) if message.matches(compiled)), None)
        if index is not None:
            samples[index] = message
        return index is None

    def filter_log(log: Log) -> Log:
        mask = [is_signal(messages.from_line(log, line)) for line in log.lines]
        return log.select(mask)

    def filter_conditions(obj: Object) -> Object:
        """Blank the status conditions that an ignore rule matches, except a pod's or node's Ready condition."""
        before = fields.items(obj, "status", "conditions")
        # Blanks preserve the indices in citations. Without Ready, a pod or node would look unready.
        protected = "Ready" if obj.get("kind") in ("Pod", "Node") else None
        after = [
            condition if condition.get("type") == protected or is_signal(messages.from_condition(obj, index)) else {}
            for index, condition in enumerate(before)
        ]
        return obj if after == before else {**obj, "status": {**obj["status"], "conditions": after}}

    objects = {resource: tuple(map(filter_conditions, listed)) for resource, listed in evidence.objects.items()}
    if evidence.was_collected(kinds.EVENT):
        objects[kinds.EVENT.resource] = tuple(
            e for e in evidence.list_objects(kinds.EVENT) if is_signal(messages.from_event(e))
        )
    filtered = replace(evidence, objects=objects, logs=tuple(map(filter_log, evidence.logs)))
    filtered = replace(filtered, baseline_logs=tuple(map(filter_log, evidence.baseline_logs)))
    return filtered, build_matches(((noise_rules[index], sample) for index, sample in samples.items()), evidence)
