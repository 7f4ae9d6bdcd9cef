"""Drafted DiagnosisRules are valid, redacted and match the next occurrence."""

import random

import pytest
import yaml

from incident_commander._facts.rules.draft import draft_rule
from incident_commander._facts.rules.loader import parse_resource
from incident_commander._facts.rules.validation import CompiledRule, compile_rule
from incident_commander.api.statement import Citation, CitationKind

EVENT = Citation(kind=CitationKind.EVENT, ref="Pod/shop/web", path="FailedMount", value="volume data-1 is busy")


def cite(line: str) -> Citation:
    return Citation(kind=CitationKind.LOG, ref="Pod/shop/web/web", value=line)


def load(manifest: str) -> CompiledRule:
    return compile_rule(parse_resource(yaml.safe_load(manifest)))


@pytest.mark.parametrize(
    "template",
    [
        "2026-01-0#T10:00:00Z ERROR ledger shard # is sealed (peer 10.0.0.#:9000)",
        '{"ts":#,"level":"error","msg":"ledger \\"eu-#\\" is sealed"}',
        "ledger is sealed for postgres://app:hunter#secret@db/orders",
    ],
)
def test_a_draft_matches_the_next_occurrence_only(template: str) -> None:
    manifest = draft_rule("shop", [EVENT, cite(template.replace("#", "1"))], "The ledger is sealed.")
    compiled = load(manifest)
    assert compiled.search(template.replace("#", "7").encode())
    assert not compiled.search(template.replace("#", "7").replace("sealed", "open").encode())
    assert (compiled.rule.name, compiled.rule.namespace) == ("the-ledger-is-sealed", "shop")
    assert "hunter" not in manifest


def test_an_event_replaces_a_log_line_without_constant_text() -> None:
    rule = load(draft_rule("shop", [cite("500 0.31"), EVENT], "stale attachment")).rule
    assert (rule.source, rule.patterns) == ("Event", ["FailedMount: volume.*is busy"])


def test_any_text_gives_a_valid_rule() -> None:
    rng = random.Random(1)
    parts = [*"\\\"'()[]{}*+?|^$.:#-\n\t\x1b ", " ", "refused", "ab", "接続", "é", "42", "password=x"]
    for _ in range(200):
        line, meaning = ("".join(rng.choices(parts, k=rng.randrange(100))) for _ in range(2))
        load(draft_rule("shop", [cite(line)], meaning))


def test_a_draft_outlives_the_month_and_does_not_match_healthy_requests() -> None:
    dated = load(draft_rule("shop", [cite("ERROR ledger sealed since Mon Jan 5 by the auditor")], "Sealed."))
    assert dated.search(b"ERROR ledger sealed since Tue Feb 3 by the auditor")
    request = '10.0.0.1 - - [05/Jan/2026:10:00:00 +0000] "GET /api/orders HTTP/1.1" 503 12'
    assert not load(draft_rule("shop", [cite(request)], "Down.")).search(request.replace("503", "200").encode())
