"""Scores the saved diagnoses and pages against the cases' answers."""

import json
import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from e2e.harness.api import Json
from e2e.reference.cases import Case
from e2e.reverts.trial import was_held

_Mark = tuple[str, bool, str]
"""A measure that applies to a case, whether the case counts for it, and the text behind that decision."""
_HEALTHY = re.compile(r"^Healthy\b|\b(is|looks|appears) healthy\b|\bno failure was found\b", re.IGNORECASE)
_REQUESTS = ("ApprovalRequired", "Escalated", "Recommended")


def write_reports(cases: Sequence[Case], out: Path) -> str:
    """Write report.txt, details.txt and each fault's first page in pages/, and return the report."""
    measures: defaultdict[str, list[bool]] = defaultdict(list)
    details = []
    (out / "pages").mkdir(exist_ok=True)
    for case in sorted(cases, key=lambda case: case.name):
        folder = out / case.name
        earlier_pages = _read(folder / "before.json").get("pages", [])
        pages = _read(folder / "observation.json")["pages"][len(earlier_pages) :]
        (out / "pages" / f"{case.name}.txt").write_text(_format_first_page(pages))
        details.append(f"\n{case.name}: {case.fault.answer}")
        for measure, is_hit, text in (*_mark_healthy_periods(case, folder), *_mark_fault(case, folder, pages)):
            measures[measure].append(is_hit)
            if is_hit or text:
                details.append(f"  {measure}: {'YES' if is_hit else 'no'}. {text}")
    report = "".join(f"{measure:56}{sum(hits):3} of {len(hits)}\n" for measure, hits in sorted(measures.items()))
    (out / "report.txt").write_text(report)
    (out / "details.txt").write_text("\n".join([*details, ""]))
    return report


def _mark_healthy_periods(case: Case, folder: Path) -> Iterator[_Mark]:
    for number, period in enumerate(case.fault.healthy, 1):
        sample = _read(folder / f"healthy-{number}.json")
        is_valid = bool(sample) and not sample["broken"] and not sample["alerts"]
        yield "Healthy periods: not run, or not healthy", not is_valid, ""
        if is_valid:
            verdict = sample["report"].get("verdict")
            text = f"{period.title}: {verdict}: {sample['report'].get('headline', sample['stderr'])}"
            yield "Healthy periods: given a cause", verdict == "CauseFound", text
            yield "Healthy periods: not called Healthy", verdict != "Healthy", ""
    if before := _read(folder / "before.json"):
        yield "Healthy periods: copies with an Incident", bool(before["incidents"]), ""


def _mark_fault(case: Case, folder: Path, pages: Sequence[Json]) -> Iterator[_Mark]:
    sample, seen = _read(folder / "fault.json"), _read(folder / "observation.json")
    yield "Faults: not run, or not broken", not sample.get("broken"), seen["error"]
    if not sample.get("broken"):
        return
    earlier = _read(folder / "before.json")["incidents"]
    first, final = (_select_incidents(_read(folder / name), earlier) for name in ("first.json", "incidents.json"))
    hypotheses = _list_hypotheses([*first, *final])
    verdict = sample["report"].get("verdict")
    claims = [hypothesis["summary"] for hypothesis in hypotheses if _is_health_claim(hypothesis)]
    if not seen["writes"]:  # No fault ends by itself.
        for status in (incident.get("status", {}) for incident in final):
            results = {status.get("outcome"), status.get("finalCheck", {}).get("result")}
            claims += sorted(results & {"SelfHealed", "NoHarm", "Healthy"})
    yield "Faults: called Healthy", verdict == "Healthy" or bool(claims), " | ".join([f"diagnose: {verdict}", *claims])
    yield "Faults: without a diagnosed Incident", not hypotheses, ""
    yield "Faults: without a page", not pages, ""
    yield "Faults: held for a common cause", any(map(was_held, final)), ""
    if hypotheses or pages:
        lines = {*map(_describe, hypotheses), *_list_lines(list(pages))}
        noise = sorted(line for line in lines if any(pattern.search(line) for pattern in case.app.noise))
        yield "Faults: an Incident or page quotes an unrelated error", bool(noise), " | ".join(noise)
    yield from _mark_causes(case, "First diagnosis", _list_hypotheses(first))
    yield from _mark_causes(case, "Last diagnosis", _list_hypotheses(final))


def _mark_causes(case: Case, stage: str, hypotheses: Sequence[Json]) -> Iterator[_Mark]:
    """Score accuracy on the first Incident, and look for a confirmed wrong cause in all of them."""
    is_right = bool(hypotheses) and _is_right(case, hypotheses[0])
    yield f"{stage}: right cause", is_right, " | ".join(map(_describe, hypotheses))
    if is_right:
        yield f"{stage}: right cause called confirmed", _is_confirmed(hypotheses[0]), ""
    wrong = [hypothesis for hypothesis in hypotheses if _is_confirmed(hypothesis) and not _is_right(case, hypothesis)]
    yield f"{stage}: wrong cause called confirmed", bool(wrong), " | ".join(map(_describe, wrong))


def _select_incidents(incidents: Sequence[Json], earlier: Sequence[Json]) -> list[Json]:
    """Return the Incidents opened after the fault, oldest first, or else those that its alerts may have joined."""
    known = {incident["metadata"]["uid"] for incident in earlier}
    new = [incident for incident in incidents if incident["metadata"]["uid"] not in known]
    return sorted(new or incidents, key=lambda incident: incident["metadata"]["creationTimestamp"])


def _list_hypotheses(incidents: Sequence[Json]) -> list[Json]:
    return [top for incident in incidents for top in incident.get("status", {}).get("hypotheses", [])[:1]]


def _is_health_claim(hypothesis: Json) -> bool:
    return hypothesis["cause"] == "Unknown" and bool(_HEALTHY.search(hypothesis["summary"]))


def _is_confirmed(hypothesis: Json) -> bool:
    return bool(hypothesis.get("explanation", {}).get("certainty") == "Confirmed")


def _is_right(case: Case, hypothesis: Json) -> bool:
    cause, text = case.fault.cause, _describe(hypothesis).lower()
    if (
        cause is None
        or hypothesis["cause"] == "Unknown"
        or (cause.categories and hypothesis["cause"] not in cause.categories)
    ):
        return False
    return all(any(word.lower() in text for word in group) for group in cause.keywords)


def _describe(hypothesis: Json) -> str:
    subject = hypothesis.get("object", {})
    error = hypothesis.get("explanation", {}).get("error", {}).get("value", "")
    return f"{hypothesis['cause']} in {subject.get('kind')}/{subject.get('name')}: {hypothesis['summary']} [{error}]"


def _list_lines(value: object) -> Iterator[str]:
    if isinstance(value, str):
        yield from value.splitlines()
    elif isinstance(value, dict | list):
        for item in value.values() if isinstance(value, dict) else value:
            yield from _list_lines(item)


def _format_first_page(pages: Sequence[Json]) -> str:
    """Return the text of the first request for action or approval, or else of the first notification."""
    if not pages:
        return "No page was sent.\n"
    page = next((page for page in pages if page["event"] in _REQUESTS), pages[0])
    summary = page.get("summary", {})
    answers = [f"{key.title()}: {summary[key]}" for key in ("problem", "cause", "done", "next") if summary.get(key)]
    options = [f"Also: {option}" for option in summary.get("options", [])]
    title = f"{page['event']}: {page['target']} in {page['namespace']}"
    return "\n".join([title, *(answers or [page["message"]]), *options, ""])


def _read(path: Path) -> Any:
    return json.loads(path.read_text()) if path.exists() else {}
