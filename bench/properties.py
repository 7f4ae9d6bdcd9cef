"""Check five invariants of the diagnosis on every signature and every stored case.

- A signature's example, logged by a ready pod of a healthy recording, leaves the verdict Healthy.
- Adding healthy workloads with their logs changes neither the cause nor its object.
- Renaming workloads and shifting time change nothing.
- In a recording, a signature that another workload logs at a steady rate, high or low, changes nothing. In a
  healthy one, that workload itself may be reported if the added lines look like a real failure (``is_symptom``).
- In a recording, 30 nearly idle services with erratic metrics and spans change nothing.
"""

import argparse
import gc
import random
import re
import sys
import tarfile
import tempfile
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import closing
from dataclasses import fields as list_fields
from dataclasses import is_dataclass, replace
from datetime import UTC, datetime, timedelta
from functools import cache
from pathlib import Path
from typing import Any

from pydantic import BaseModel

from bench._noise import add_idle_services, add_steady_error
from bench.cases import alerts_beside, cases_in
from incident_agents._diagnosis.engine import Workup, build_case, run_diagnosis
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_agents._diagnosis.symptoms.known_errors import ALL
from incident_agents._diagnosis.topology.calls import build_call_graph
from incident_agents._diagnosis.verdict import Verdict
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Series
from incident_commander._facts.bundles.bundle import Bundle
from incident_commander._facts.bundles.pasted.paste import build_bundle
from incident_commander._facts.bundles.replay import read_evidence
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs.errors import is_served_request, parse_http_status
from incident_commander._facts.logs.transcript import IndexedLog
from incident_commander._facts.snapshot.evidence import Evidence, Log
from incident_commander.api import kinds

DATA = Path(__file__).with_name("data")
REFERENCE = DATA / "reference-stack.tar.xz"
EXAMPLES = tuple(error.example for error in ALL)
_EXAMPLES_PER_LOG, _MAX_REPEATS, _MAX_NEIGHBOUR_LINES = 4, 4, 60
_ERROR_PERIODS_SECONDS = {"frequent error": 5, "rare error": 240}
NOISE = (*_ERROR_PERIODS_SECONDS, "idle services")
EXCEPTION = "allowed exception"
_WORKLOAD_KINDS = (
    kinds.POD,
    kinds.REPLICA_SET,
    kinds.DEPLOYMENT,
    kinds.STATEFUL_SET,
    kinds.SERVICE,
    kinds.ENDPOINT_SLICE,
    kinds.CONFIG_MAP,
    kinds.PERSISTENT_VOLUME_CLAIM,
)
_TIMESTAMP = re.compile(r"20\d\d-\d\d-\d\dT\d\d:\d\d:\d\d")
_YEAR = re.compile(r"(?<![\d.])20[1-3]\d(?=[-/.]\d\d[-/.]\d\d|[: ]\d\d:\d\d| GMT)|(?<=:\d\d )20[1-3]\d\b")
_EPOCH = re.compile(r"(?<![\w.-])1[6-9]\d{8}(?=(?:\d{3}){0,3}\b)")
_LEAP_CYCLE = timedelta(days=1461)
"""Four years. Shifting by whole cycles changes only the year, whatever the format of a date."""


def iter_cases(archive: Path, select: Callable[[str], bool] = bool) -> Iterator[tuple[str, Evidence]]:
    """Yield the name and evidence of each selected case in an archive."""
    with tempfile.TemporaryDirectory() as scratch, tarfile.open(archive) as tar:
        members = (member for member in tar if select(member.name.removeprefix("./").partition("/")[0]))
        tar.extractall(scratch, members, filter="data")
        for path, _ in cases_in(Path(scratch))[0]:
            bundle = (
                Bundle(path) if path.is_dir() else build_bundle([(path.name, path.read_bytes())], datetime.now(UTC))
            )
            evidence = read_evidence(bundle)
            alerts = evidence.alerts or alerts_beside(path.parent)
            yield path.parent.name, replace(evidence, alerts=alerts, pasted=bundle.implied is not None)


def _iter_bundles(folder: Path, select: Callable[[str], bool]) -> Iterator[tuple[str, Evidence]]:
    return ((p.name, read_evidence(p)) for p in sorted(folder.iterdir()) if p.is_dir() and select(p.name))


def load_controls() -> list[Evidence]:
    """Return the reference stack's healthy recordings, without metrics and traces, so that no metric clears a log."""
    controls = (evidence for _, evidence in iter_cases(REFERENCE, lambda name: "routine" in name))
    return [replace(e, series={}, metrics={}, spans=(), logs=[*map(_take_timed_tail, e.logs)]) for e in controls]


def _take_timed_tail(log: Log) -> Log:
    """Return the end of a log with a time for each line, as the kubelet reports it, if its lines have timestamps."""
    parsed, indexes = IndexedLog(log), range(len(log.lines))[-_MAX_NEIGHBOUR_LINES:]
    times = tuple(at.timestamp() for n in indexes if (at := parsed.get_timestamp(n) or parsed.started_at))
    return replace(
        log, lines=log.lines[-_MAX_NEIGHBOUR_LINES:], numbers=(), times=times if len(times) == len(indexes) else ()
    )


def conclude(evidence: Evidence) -> str:
    """Return the cause and its object, or a confident location, or else the verdict."""
    workup = run_diagnosis(evidence, None, evidence.captured_at)
    workup.case.close()
    return _format_conclusion(workup)


def _format_conclusion(workup: Workup) -> str:
    top = workup.diagnosis.hypotheses[0]
    return f"{top.cause} in {top.object}" if top.confidence >= CONFIDENCE_THRESHOLD else workup.verdict


def check_signatures(controls: Sequence[Evidence], examples: Sequence[str], rng: random.Random) -> Iterator[str]:
    """Append each example one to four times to a ready pod's log, in batches. Describe each unhealthy result."""
    pending = rng.sample(examples, len(examples))
    while pending:
        control, logs, batch = rng.choice(controls), [], []
        for log in control.logs:
            pod, added = control.find(kinds.POD, log.namespace, log.pod), list[str]()
            if pod is not None and pods.is_ready(pod) and not log.previous:
                chosen, pending = pending[:_EXAMPLES_PER_LOG], pending[_EXAMPLES_PER_LOG:]
                added = [line for example in chosen for line in example.splitlines() * rng.randint(1, _MAX_REPEATS)]
                batch += chosen
            times = (control.captured_at.timestamp() - age for age in range(len(added), 0, -1))
            logs.append(replace(log, lines=(*log.lines, *added), times=log.times and (*log.times, *times)))
        if (result := conclude(replace(control, logs=logs))) != Verdict.HEALTHY:
            yield f"{result} after logging {batch}"


def check_case(evidence: Evidence, controls: Sequence[Evidence], rng: random.Random) -> Iterator[tuple[str, str]]:
    """Yield each property that the case violates, with the changed conclusion."""
    before = conclude(evidence)
    after = conclude(_add_workloads(evidence, rng.choice(controls)))
    if after != before and not {before, after} <= set(Verdict):
        yield "neighbours", f"{before} became {after}"
    rename, cycles = _build_renamer(evidence, rng), rng.randint(1, 3)
    shift = cycles * _LEAP_CYCLE

    @cache
    def rewrite(text: str) -> str:
        text = _YEAR.sub(lambda year: str(int(year[0]) + 4 * cycles), rename(text))
        return _EPOCH.sub(lambda epoch: str(int(epoch[0]) + int(shift.total_seconds())), text)

    if (after := conclude(_transform(evidence, rewrite, shift))) != rewrite(before):
        yield "renaming", f"{before} became {after}"


def check_noise(evidence: Evidence, seed: str, noise: Sequence[str] = NOISE) -> Iterator[tuple[str, str]]:
    """Yield each kind of noise that changes the conclusion about a recording, with the change."""
    workup = run_diagnosis(evidence, None, evidence.captured_at)
    before, named = _format_conclusion(workup), workup.diagnosis.hypotheses[0].object
    with closing(workup.case) as case:
        ready = [w for w in case.workloads if w.ready and w.namespace != "kube-system"]
        others = [w for w in ready if w.target != named]
        for kind in noise if others else ():
            rng = random.Random(f"{seed} {kind}")
            if period := _ERROR_PERIODS_SECONDS.get(kind):
                workload, example = rng.choice(others), rng.choice(EXAMPLES)
                noisy = add_steady_error(evidence, workload, example, period, rng.random())
                detail = f" after {workload.name} logged {example[:120]!r}"
            else:
                entry = max(ready, key=lambda w: len(build_call_graph(case)[w.ref]))
                noisy, detail = add_idle_services(evidence, entry, rng), ""
            result = run_diagnosis(noisy, None, noisy.captured_at)
            result.case.close()
            if (after := _format_conclusion(result)) != before:
                is_exempt = period and is_symptom(workup, result, workload, example)
                yield EXCEPTION if is_exempt else kind, f"{before} became {after}{detail}"


def is_symptom(before: Workup, after: Workup, workload: Workload, example: str) -> bool:
    """Return True if a healthy recording now reports the workload, whose added errors look like a real failure.

    Failed requests are a symptom, so they may have a cause. Other errors may give only ``Unknown``, and only in a
    workload that logs no served request.
    """
    if before.verdict is not Verdict.HEALTHY or after.diagnosis.hypotheses[0].object != workload.target:
        return False
    lines = (line for log in before.case.logs(workload.ready[0]) for line in log.lines)
    is_unknown = _format_conclusion(after) == Verdict.UNKNOWN
    return parse_http_status(example) >= "4" or (is_unknown and not any(map(is_served_request, lines)))


def _add_workloads(evidence: Evidence, control: Evidence) -> Evidence:
    """Add a control's workloads and logs in a namespace of their own, moved to the time of the case."""
    shift = timedelta(seconds=int((evidence.captured_at - control.captured_at).total_seconds()))
    namespace = next(log.namespace for log in control.logs if log.namespace != "kube-system")

    def rewrite(text: str) -> str:
        text = text.replace(namespace, "neighbour")
        return _TIMESTAMP.sub(lambda at: (datetime.fromisoformat(at[0]) + shift).isoformat(), text)

    objects = dict(evidence.objects)
    for kind in filter(evidence.was_collected, _WORKLOAD_KINDS):
        added = [obj for obj in control.list_objects(kind) if fields.namespace(obj) == namespace]
        objects[kind.resource] = [*objects[kind.resource], *_transform(added, rewrite, shift)]
    logs = [log for log in control.logs if log.namespace == namespace and evidence.was_collected(kinds.POD)]
    return replace(evidence, objects=objects, logs=[*evidence.logs, *_transform(logs, rewrite, shift)])


def _build_renamer(evidence: Evidence, rng: random.Random) -> Callable[[str], str]:
    """Return a function that renames workloads in any text.

    Names that occur in signatures or in field names are kept: replacing ``redis`` or ``api`` everywhere would also
    rewrite error messages and image names.
    """
    with closing(build_case(evidence, None, evidence.captured_at)) as case:
        terms = {term for w in case.workloads if w.namespace != "kube-system" for term in w.name.split("-")[:1]}
        terms -= {part for w in case.workloads if w.kind == "DaemonSet" for part in re.split(r"\W", w.image)}  # add-ons
    names = sorted(term for term in terms if term.isalpha() and term not in _load_vocabulary())
    new = {name: "".join(rng.choices("aeioubdklmnprst", k=len(name))) for name in names}
    new |= {change(old): change(name) for old, name in new.items() for change in (str.upper, str.title)}
    pattern = re.compile("|".join(sorted(new, key=len, reverse=True)))
    return lambda text: pattern.sub(lambda name: new[name[0]], text) if new else text


@cache
def _load_vocabulary() -> str:
    """Return the words of the signatures' patterns and products, and of Kubernetes kinds."""
    text = " ".join(f"{error.system} {error.whose} {error.remedy} {error.phrases.patterns}" for error in ALL)
    return " ".join(set(re.findall(r"[a-z]+", f"{text} {dir(kinds)} unnamed pasted".lower())))


def _transform(value: Any, rewrite: Callable[[str], str], shift: timedelta) -> Any:
    """Return a deep copy with every string rewritten and every time shifted."""
    if type(value) is str:
        return rewrite(value)
    if isinstance(value, Mapping):
        return {rewrite(key): _transform(item, rewrite, shift) for key, item in value.items()}
    if type(value) in (list, tuple, frozenset):
        return type(value)(_transform(item, rewrite, shift) for item in value)
    if isinstance(value, Series):
        points = tuple(
            (
                at + shift.total_seconds(),
                _transform(n, rewrite, shift) if "time" in value.labels.get("__name__", "") else n,
            )
            for at, n in value.points
        )
        return Series(_transform(value.labels, rewrite, shift), points)
    if isinstance(value, BaseModel):
        return value.model_copy(update={name: _transform(item, rewrite, shift) for name, item in value})
    if is_dataclass(value) and not isinstance(value, type):
        return replace(
            value, **{f.name: _transform(getattr(value, f.name), rewrite, shift) for f in list_fields(value)}
        )
    if isinstance(value, float) and 1.5e9 < value < 2e9:  # a Unix time
        return value + shift.total_seconds()
    return value + shift if isinstance(value, datetime) and value.year > 1 else value


def main(arguments: Sequence[str]) -> int:
    """Print every violation and allowed exception, and return 1 if there is a violation."""
    parser = argparse.ArgumentParser(prog="python -m bench.properties", description=__doc__)
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument("--only", default="", help="check only the cases whose name matches this regular expression")
    parser.add_argument("--noise", nargs="*", choices=NOISE, help="check only the noise properties, or the named ones")
    parser.add_argument("--bundles", type=Path, help="check a folder of recorded bundles instead of the stored cases")
    options = parser.parse_args(arguments)
    if options.bundles and not options.bundles.is_dir():
        parser.error(f"{options.bundles}: no such folder")
    controls, violations, total = load_controls() if options.noise is None else [], Counter[str](), 0
    gc.freeze()  # the signatures dominate every full collection
    examples = EXAMPLES if controls and not options.only else ()
    for message in check_signatures(controls, examples, random.Random(options.seed)):
        violations["signatures"] += 1
        print(f"signatures: {message}", flush=True)
    for source in [options.bundles] if options.bundles else sorted(DATA.glob("*.tar.xz")):
        is_recorded = not source.name.startswith("public-reports")
        if not (controls or is_recorded):
            continue
        read = _iter_bundles if source.is_dir() else iter_cases
        for name, evidence in read(source, lambda name: bool(re.search(options.only, name))):
            total, seed = total + 1, f"{options.seed} {name}"
            results = list(check_case(evidence, controls, random.Random(seed))) if controls else []
            if is_recorded and not evidence.pasted:
                results += check_noise(evidence, seed, options.noise or NOISE)
            for broken, message in results:
                if broken != EXCEPTION:
                    violations[broken] += 1
                print(f"{broken}: {name}: {message}", flush=True)
        print(f"{total} cases after {source.name}; violations: {dict(violations) or 'none'}", flush=True)
    return int(bool(violations))


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
