"""Store symptoms in a bundle as labelled series, so that a replay needs neither rules nor PromQL. Pure."""

import math
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress

from pydantic import TypeAdapter

from incident_commander._core.ports import Series
from incident_commander._facts.metrics.requests.counts import Interval
from incident_commander._facts.metrics.symptoms.steps import Points
from incident_commander._facts.metrics.symptoms.symptom import Quantity, Symptom
from incident_commander._facts.metrics.workers.health import QueueHealth

_INDEX, _PART = "symptom", "symptom_part"
_FIELDS = (
    "fingerprint",
    "metric",
    "promql",
    "quantity",
    "sign",
    "threshold",
    "scrape_seconds",
    "window_seconds",
    "began_as_new_series",
    "is_refusal",
    "may_be_denial",
)


def encode_symptoms(symptoms: Iterable[Symptom]) -> Iterator[Series]:
    """Yield the series that ``decode_symptoms`` reads."""
    for index, symptom in enumerate(symptoms):
        settings = {name: str(value) for name in _FIELDS if (value := getattr(symptom, name)) is not None}
        settings |= {"queue": TypeAdapter(QueueHealth).dump_json(symptom.queue).decode()} if symptom.queue else {}
        parts = [("value", Series(settings, symptom.points)), ("labels", Series(symptom.labels, symptom.points[-1:]))]
        parts += [("traffic", Series({}, symptom.traffic))] if symptom.traffic else []
        for label, groups in symptom.splits.items():
            parts += [("split", Series({label: name}, points)) for name, points in groups.items()]
        for pod in sorted({interval.pod for interval in symptom.counts}):
            own = [interval for interval in symptom.counts if interval.pod == pod]
            parts.append(("requests", Series({"pod": pod}, [(i.end, i.requests) for i in own])))
            parts.append(("failures", Series({"pod": pod}, [(i.end, i.failures) for i in own])))
        yield from (Series({**s.labels, _INDEX: str(index), _PART: part}, s.points) for part, s in parts)


def decode_symptoms(recorded: Sequence[Series]) -> list[Symptom]:
    """Return the recorded symptoms, skipping malformed ones."""
    by_index: dict[str, dict[str, list[Series]]] = {}
    for series in (series for series in recorded if series.points):
        labels = dict(series.labels)
        part = by_index.setdefault(labels.pop(_INDEX, ""), {}).setdefault(labels.pop(_PART, ""), [])
        part.append(Series(labels, tuple(series.points)))
    symptoms = []
    for parts in by_index.values():
        with suppress(KeyError, ValueError):
            symptoms.append(_decode(parts))
    return symptoms


def _decode(parts: dict[str, list[Series]]) -> Symptom:
    settings = parts["value"][0].labels
    splits: dict[str, dict[str, Points]] = {}
    for series in parts.get("split", ()):
        for label, name in series.labels.items():
            splits.setdefault(label, {})[name] = series.points
    counts = [
        Interval(end, requests.labels.get("pod", ""), total, failed)
        for requests, failures in zip(parts.get("requests", ()), parts.get("failures", ()), strict=True)
        for (end, total), (_, failed) in zip(requests.points, failures.points, strict=True)
        if 0 <= failed <= total < math.inf
    ]
    return Symptom(
        fingerprint=settings["fingerprint"],
        metric=settings["metric"],
        promql=settings["promql"],
        quantity=Quantity(settings["quantity"]),
        sign=int(settings["sign"]),
        threshold=float(settings["threshold"]) if "threshold" in settings else None,
        scrape_seconds=float(settings["scrape_seconds"]),
        window_seconds=float(settings["window_seconds"]),
        points=parts["value"][0].points,
        traffic=next((series.points for series in parts.get("traffic", ())), None),
        splits=splits,
        labels=parts["labels"][0].labels,
        began_as_new_series=settings["began_as_new_series"] == "True",
        is_refusal=settings.get("is_refusal") == "True",
        may_be_denial=settings.get("may_be_denial") != "False",
        queue=TypeAdapter(QueueHealth).validate_json(settings["queue"]) if "queue" in settings else None,
        counts=tuple(sorted(counts, key=lambda interval: interval.end)),
    )
