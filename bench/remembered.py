"""Measures the search latency and retrieval accuracy of the long-term incident memory.

The title and cause of each case in ``bench/data`` are stored as a post-mortem. Queries match those of ``kubectl
incident similar``: alerts, target, a log line and the diagnosis, which ``undiagnosed`` omits. A result is correct if it
maps to the same Runbook, so only correctly diagnosed cases are used. The display threshold was tuned on half of the
cases; ``kept_apart`` is the held-out half. ``with_a_model`` reranks keyword matches with all-MiniLM-L6-v2.
"""

import asyncio
import hashlib
import json
import os
import random
import re
import sys
import tarfile
import tempfile
import time
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from concurrent.futures import ProcessPoolExecutor
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from heapq import nlargest
from itertools import chain
from multiprocessing import get_context
from pathlib import Path
from statistics import fmean
from textwrap import wrap
from typing import Any

from bench.cases import alerts_beside, answer, cases_in
from bench.expected import Expected, judged
from bench.figures import percentile
from bench.proc import resident_mib
from incident_commander._adapters.llm.embeddings import Embedded, Endpoint
from incident_commander._adapters.memory.embedded import EmbeddedStore
from incident_commander._cli.diagnose.work import diagnose_bundle
from incident_commander._core.ports import LanguageModel, Options, Similar
from incident_commander._facts.bundles.bundle import Bundle
from incident_commander._facts.bundles.pasted.paste import build_bundle
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.text.search.terms import MIN_TEXT_SIMILARITY, as_written, compute_idf, extract_terms
from incident_commander._facts.text.search.texts import Search, find_similar_texts
from incident_commander._fixes.planning.runbooks import builtin_runbooks
from incident_commander._reporting.history.meaning import rerank_by_embedding
from incident_commander._reporting.llm.comparison import COMPARISON
from incident_commander._reporting.llm.inquiry import InquiryContext
from incident_commander.api.causes import Cause
from incident_commander.api.explanation import MAX_COMPARED
from incident_commander.api.incident import Incident
from incident_commander.api.pattern import MAX_PATTERN_NAMES, Pattern
from incident_commander.api.statement import CitationKind
from incident_commander.errors import BundleError, NotAnswered
from tests import realmodel

PATTERNS = 100_000
GOAL_P99_MS, GOAL_RECALL, GOAL_RIGHT = 10.0, 0.99, 0.9
_ASKED, _COMPARED = 500, 50
_FEW, _HANDFULS = 8, 100
_USUAL, _WIDTH = 3, 110
"""The document frequency in percent from which a term is common, and the output line width."""
_ROOT = Path(__file__).resolve().parents[1]
_ARCHIVES = ("public-reports-1", "recorded-outages-1")
_THEN = datetime(2025, 1, 1, tzinfo=UTC)
_ANY = Incident.model_construct()
"""A placeholder: the patterns to compare are passed separately."""


@dataclass(frozen=True, slots=True)
class Question:
    """A retrieval query. ``runbook`` is the expected Runbook; ``seen`` is the pattern without a diagnosis."""

    case: str
    runbook: str
    diagnosed: Pattern
    seen: Pattern
    post_mortem: Pattern


def run(*, say: Callable[[str], None]) -> dict[str, Any]:
    """Run the incident memory benchmark."""
    say(f"remembered: {PATTERNS:,} incidents in a store")
    found = speed([*_patterns(PATTERNS)])
    say("remembered: diagnosing the cases to build queries")
    all_ = questions()
    return {**found, **_parts(all_), "handful": handful(all_), "with_a_model": with_a_model(all_, say)}


def _parts(all_: Sequence[Question], model: LanguageModel | None = None) -> dict[str, dict[str, int]]:
    apart = [one for one in all_ if is_apart(one.case)]
    return {
        "known": told([(one, one.diagnosed) for one in all_ if one not in apart], all_, model),
        "kept_apart": told([(one, one.diagnosed) for one in apart], all_, model),
        "undiagnosed": told([(one, one.seen) for one in apart], all_, model),
    }


def with_a_model(all_: Sequence[Question], say: Callable[[str], None]) -> dict[str, dict[str, int]] | None:
    """Measure accuracy with embedding reranking. If the model is unavailable, log why and return None."""
    realmodel.get(say)
    try:
        if not realmodel.there():
            raise NotAnswered(realmodel.ADVICE)
        say("remembered: repeating with an embedding model")
        with realmodel.served(embeddings=True) as address:
            free = {"inputPrice": "0", "priceDate": "2026-12-22"}
            return _parts(
                all_, _CachingEndpoint({"url": address, "model": "all-MiniLM-L6-v2", "seconds": "120", **free})
            )
    except (NotAnswered, AssertionError) as error:
        say(f"remembered: NOT MEASURED with an embedding model, which is unavailable: {error}")
        return None


class _CachingEndpoint(Endpoint):
    """An endpoint that caches embeddings, because post-mortems recur across queries."""

    def __init__(self, options: Options) -> None:
        super().__init__(options)
        self._known: dict[str, Sequence[float]] = {}

    async def embedded(self, texts: Sequence[str], seconds: float) -> Embedded:
        if new := [text for text in dict.fromkeys(texts) if text not in self._known]:
            self._known |= zip(new, (await super().embedded(new, seconds)).vectors, strict=True)
        return Embedded([self._known[text] for text in texts], 0)


async def _likenesses(to: Pattern, found: Sequence[Similar], model: LanguageModel) -> dict[str, int]:
    """Return the model's similarity scores, computed as the coordinator does."""
    around = InquiryContext(patterns=[to, *(one.pattern for one in found[:MAX_COMPARED])])
    evidence = COMPARISON.evidence(_ANY, around)
    if not evidence:
        return {}
    reply = await model.ask(COMPARISON.task.question(evidence))
    taken = COMPARISON.take(COMPARISON.task.read(reply.text), reply.model, _ANY, around)
    return {one.uid: one.percent for one in taken.fields["likenesses"]}


def speed(patterns: Sequence[Pattern]) -> dict[str, Any]:
    """Measure the end-to-end query latency of an on-disk store in a subprocess."""
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder) / "memory.db"
        indexed, recall = asyncio.run(_fill(path, patterns))
        with ProcessPoolExecutor(1, mp_context=get_context("spawn")) as pool:
            found = pool.submit(_measure_queries, path).result()
        size = sum(file.stat().st_size for file in Path(folder).rglob("*"))
    made = {"file_mib": round(size / 1024 / 1024), "index_cpu_seconds": round(indexed, 1), "recall": round(recall, 3)}
    return {"patterns": len(patterns), **made, **found}


async def _fill(path: Path, patterns: Sequence[Pattern]) -> tuple[float, float]:
    """Fill the store and return the indexing CPU seconds and recall@10."""
    store = EmbeddedStore(path)
    await store.keep(patterns)
    began = time.process_time()
    store.index()
    indexed = time.process_time() - began
    recall = await _recall(store, patterns)
    store.close()
    return indexed, recall


async def _recall(store: EmbeddedStore, patterns: Sequence[Pattern]) -> float:
    """Return recall@10 against exhaustive search. Ties with the tenth result are hits."""
    all_ = {one.uid: Counter(extract_terms(one.text)) for one in patterns}
    having, usual = Counter(chain.from_iterable(all_.values())), fmean(one.total() for one in all_.values())
    wanted = found = 0
    for one in _patterns(_COMPARED, seed=2):
        asked = as_written(one.text)
        search = Search(asked, {term: compute_idf(term, len(all_), having[term]) for term in asked}, usual)
        exact = [share for share in nlargest(10, map(search.score, all_.values())) if share >= MIN_TEXT_SIMILARITY]
        wanted += len(exact)
        found += sum(search.score(all_[it.pattern.uid]) >= exact[-1] for it in await store.nearest(one.text, 10))
    return found / wanted


def _measure_queries(path: Path) -> dict[str, Any]:
    """Measure opening the store with a first query, then warm queries."""
    before, began = resident_mib(os.getpid()), time.process_time()
    store = EmbeddedStore(path)
    asyncio.run(store.nearest("pods find no node", 10))
    opened = time.process_time() - began
    spent, waited = asyncio.run(_times(store))
    memory = resident_mib(os.getpid()) - before
    store.close()
    return {
        "open_cpu_seconds": round(opened, 3),
        "memory_mib": round(memory),
        **{f"cpu_p{part}_ms": round(percentile(spent, part), 1) for part in (50, 99)},
        **{f"wall_p{part}_ms": round(percentile(waited, part), 1) for part in (50, 99)},
    }


async def _times(store: EmbeddedStore) -> tuple[list[float], list[float]]:
    """Return the CPU and wall-clock milliseconds of each query."""
    spent, waited = [], []
    for one in _patterns(_ASKED, seed=2):
        cpu, wall = time.thread_time(), time.perf_counter()
        await store.nearest(one.text, 10)
        spent.append(1000 * (time.thread_time() - cpu))
        waited.append(1000 * (time.perf_counter() - wall))
    return spent, waited


def _patterns(count: int, seed: int = 1) -> Iterator[Pattern]:
    """Generate patterns from pairs of documentation sentences and common alert names."""
    chance = random.Random(seed)
    pages = "\n".join(page.read_text(encoding="utf-8") for page in sorted((_ROOT / "docs").rglob("*.md")))
    sentences = re.findall(r"[A-Za-z][\w ,'/-]{40,120}", pages)
    alerts = [f"Kube{kind}{state}" for kind in ("Pod", "Node", "Job") for state in ("NotReady", "Failed", "Waiting")]
    for number in range(count):
        yield Pattern(
            uid=f"{seed}-{number}",
            namespace=f"team-{number % 50}",
            name=f"incident-{number}",
            began=_THEN + timedelta(minutes=number),
            alerts=[chance.choice(alerts)],
            target=f"Deployment/web-{number % 500}",
            says=" ".join(chance.sample(sentences, 2))[:250],
        )


def questions() -> list[Question]:
    """Build a query for each correctly diagnosed case."""
    with tempfile.TemporaryDirectory() as place:
        asked: list[tuple[Path, Expected]] = []
        for name in _ARCHIVES:
            with tarfile.open(_ROOT / "bench" / "data" / f"{name}.tar.xz") as archive:
                archive.extractall(Path(place) / name, filter="data")
            asked += cases_in(Path(place) / name)[0]
        with ProcessPoolExecutor(2, mp_context=get_context("fork")) as pool:
            found = pool.map(_question, *zip(*asked, strict=True))
            return [*{one.case: one for one in found if one is not None}.values()]


def _question(given: Path, expected: Expected) -> Question | None:
    if expected.healthy:
        return None
    try:
        if not judged(answer(given), expected).cause:
            return None
        bundle = (
            Bundle(given) if given.is_dir() else build_bundle([(given.name, given.read_bytes())], datetime.now(UTC))
        )
        workup = diagnose_bundle(bundle, alerts=alerts_beside(given.parent))
    except BundleError:
        return None
    first = next(iter(workup.diagnosis.hypotheses), None)
    if first is None:
        return None
    runbook = _runbook(first.cause, first.object.kind if first.object is not None else "")
    if not runbook:
        return None
    logs = (extract_message(one.value) for one in first.evidence if one.kind is CitationKind.LOG)
    alerts = dict.fromkeys(alert.name for alert in workup.case.evidence.alerts if alert.name != "Watchdog")
    case, about = given.parent.name, first.object
    seen = _pattern(
        case,
        alerts=[*alerts][:MAX_PATTERN_NAMES],
        target=f"{about.kind}/{about.name}" if about is not None else "",
        says=next(logs, "")[:250],
    )
    diagnosed = seen.model_copy(update={"cause": str(first.cause), "story": first.summary})
    written = _pattern(case, says=expected.title[:250], story=expected.cause[:1000], source="post-mortems")
    return Question(case, runbook, diagnosed, seen, written)


def _pattern(case: str, **fields: Any) -> Pattern:
    return Pattern(uid=case, namespace="", name=case, began=_THEN, **fields)


def _runbook(cause: Cause, kind: str) -> str:
    """Return the highest-priority Runbook for a cause and kind, ignoring its other conditions."""
    fits = [
        one
        for one in builtin_runbooks()
        if cause in one.spec.match.causes and (not one.spec.match.kinds or kind in one.spec.match.kinds)
    ]
    return max(fits, key=lambda one: one.spec.priority).metadata.name if fits else ""


def told(
    asked: Iterable[tuple[Question, Pattern]], remembered: Sequence[Question], model: LanguageModel | None = None
) -> dict[str, int]:
    """Count top-1 Runbook matches, overall and among results above the display threshold."""
    runbooks = {one.case: one.runbook for one in remembered}
    past = [one.post_mortem for one in remembered]
    result = {"asked": 0, "first_right": 0, "told": 0, "told_right": 0}
    for one, seen in asked:
        found = sorted(find_similar_texts(seen.text, past, 0), key=lambda it: it.share, reverse=True)
        means = asyncio.run(_likenesses(seen, found, model)) if model is not None else {}
        shown = [it for it in found if it.share >= MIN_TEXT_SIMILARITY]
        first, first_shown = (
            [runbooks[it.pattern.uid] for it in rerank_by_embedding(some, means)[:1]] for some in (found, shown)
        )
        result["asked"] += 1
        result["first_right"] += first == [one.runbook]
        result["told"] += bool(shown)
        result["told_right"] += first_shown == [one.runbook]
    return result


def usual(all_: Iterable[Question]) -> str:
    """Generate the table in ``_facts/text/search/usual_terms.py`` from the tuning half."""
    texts = [
        {*extract_terms(text.text)}
        for one in all_
        if not is_apart(one.case)
        for text in (one.post_mortem, one.diagnosed)
    ]
    having: defaultdict[int, list[str]] = defaultdict(list)
    for term, count in sorted(Counter(chain.from_iterable(texts)).items()):
        having[round(100 * count / len(texts))].append(term)
    told = [(share, line) for share in sorted(having, reverse=True) for line in wrap(" ".join(having[share]), _WIDTH)]
    return "\n".join(f"{share} {line}" for share, line in told if share >= _USUAL)


def handful(all_: Sequence[Question]) -> dict[str, int]:
    """Measure top-1 hits and false positives with only a few post-mortems stored, on held-out cases.

    ``strangers`` counts queries whose Runbook matches none of the stored post-mortems.
    """
    chance, apart = random.Random(7), [one for one in all_ if is_apart(one.case)]
    result = {"asked": 0, "found": 0, "strangers": 0, "strangers_told": 0}
    for _ in range(_HANDFULS if len(apart) >= _FEW else 0):
        some = chance.sample(apart, _FEW)
        past, runbooks = [one.post_mortem for one in some], {one.runbook for one in some}
        for one in [*some, *(one for one in chance.sample(apart, _FEW) if one.runbook not in runbooks)]:
            nearest = max(find_similar_texts(one.diagnosed.text, past), key=lambda it: it.share, default=None)
            if one in some:
                result["asked"] += 1
                result["found"] += nearest is not None and nearest.pattern.uid == one.case
            else:
                result["strangers"] += 1
                result["strangers_told"] += nearest is not None
    return result


def is_apart(case: str) -> bool:
    """Return True if the case is in the held-out half, chosen by a hash of its name."""
    return hashlib.sha256(case.encode()).digest()[-1] % 2 == 0


if __name__ == "__main__":
    only_usual = sys.argv[1:] == ["usual"]
    print(
        usual(questions()) if only_usual else json.dumps(run(say=lambda line: print(line, file=sys.stderr)), indent=2)
    )
