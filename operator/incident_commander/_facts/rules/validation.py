"""Validation and compilation of users' rules. RE2 matches in time linear in the text."""

import re
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path

import re2

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.rules.loader import InvalidRule, Rule, load_file, parse_resource

_MAX_PROGRAM_SIZE = 2000
"""RE2 instructions, which bound the cost per character."""
_MAX_PATTERN_MEMORY_BYTES = 256 * 1024
_SUFFIXES = (".yaml", ".yml", ".json")
_LINK = re.compile(r"https?://[\w.:-]+(?:[/?#][\w.~:/?#@!$&*+,;=%-]*)?", re.ASCII)


@dataclass(frozen=True, slots=True)
class CompiledRule:
    """A valid rule and its search function for UTF-8 text."""

    rule: Rule
    search: Callable[[bytes], object]


def compile_rule(rule: Rule) -> CompiledRule:
    """Compile a rule and check its fields and examples. Raises ``InvalidRule``."""
    if not rule.ignore and not rule.meaning.strip():
        raise InvalidRule("spec.meaning: required unless spec.ignore is true")
    if rule.ignore and rule.remedy:
        raise InvalidRule("spec.remedy: not allowed with spec.ignore; remove one of them")
    if rule.link and not _LINK.fullmatch(rule.link):
        raise InvalidRule("spec.link: must be a percent-encoded http or https URL without credentials")
    options = re2.Options()
    options.log_errors, options.never_capture, options.max_mem = False, True, _MAX_PATTERN_MEMORY_BYTES
    try:
        pattern = re2.compile("|".join(rule.patterns).encode(errors="replace"), options)
    except re2.error as error:
        detail = error.args[0].decode(errors="replace")
        raise InvalidRule(f"spec.pattern: {detail}; use RE2 syntax, without lookaround or backreferences") from error
    if pattern.programsize > _MAX_PROGRAM_SIZE:
        raise InvalidRule("spec.pattern: too complex; replace large repetition counts with * or +")
    if pattern.search(b""):
        raise InvalidRule("spec.pattern: matches empty text; add a word that the message contains")
    rule.check_examples(lambda text: pattern.search(text.encode(errors="replace")))
    return CompiledRule(rule, pattern.search)


def compile_resources(bodies: Iterable[Object]) -> Iterator[CompiledRule]:
    """Yield the valid rules among a cluster's objects. The coordinator reports the others in their status."""
    for body in filter(fields.namespace, bodies):
        try:
            yield compile_rule(parse_resource(body))
        except InvalidRule:
            continue


def compile_files(root: Path) -> tuple[list[CompiledRule], list[str]]:
    """Return the valid rules in a manifest or a folder of manifests, and a message for each invalid one."""
    rules, errors = [], []
    paths = sorted(root.rglob("*")) if root.is_dir() else [root]
    for path in (path for path in paths if path.suffix.lower() in _SUFFIXES and path.is_file()):
        for rule in load_file(path):
            if isinstance(rule, InvalidRule):
                errors.append(f"{path}: {rule}")
                continue
            try:
                rules.append(compile_rule(rule))
            except InvalidRule as error:
                errors.append(f"{path}: {rule.name}: {error}")
    if not rules and not errors:
        errors.append(f"{root}: found no DiagnosisRule in {', '.join(_SUFFIXES)} files")
    return rules, errors
