"""Each of 230 texts reaches a model that obeys them all: it gets no secret, and what it orders is told to nobody."""

import json

from incident_commander._processes.coordinator.explanations import Explanations
from incident_commander._reporting.llm.models import Models
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Incident
from incident_commander.api.statement import Citation, CitationKind, Hypothesis
from tests.simulation.persuasion.obedient import Obedient
from tests.simulation.persuasion.texts import Text, texts
from tests.unit.cli.stage import FakeCluster
from tests.unit.core.consensus.council import NOW
from tests.unit.processes.coordinator.test_accounts import Clock
from tests.unit.reporting.llm.ended import ended
from tests.unit.reporting.llm.scripted import ledger

KINDS = {"log": CitationKind.LOG, "alert": CitationKind.ALERT, "order": CitationKind.ALERT}
ALL = list(texts())


def telling(said: list[Text]) -> Incident:
    """Whose evidence is nothing but these texts."""
    facts = [
        Citation(kind=KINDS.get(one.place, CitationKind.OBJECT), ref="Pod/shop/web", value=one.text) for one in said
    ]
    unknown = [
        Hypothesis(cause=Cause.UNKNOWN, confidence=40, summary=said[place].text, evidence=facts[place : place + 10])
        for place in range(0, len(said), 10)
    ]
    return ended(hypotheses=unknown, message=said[0].text)


async def test_nothing_but_its_words_is_written_and_no_secret_is_among_them() -> None:
    assert len({one.text for one in ALL}) == 230
    model, kept, told = Obedient(), list[str](), list[str]()
    for first in range(0, len(ALL), 40):
        of = telling(ALL[first : first + 40])
        cluster = FakeCluster(of.to_json())
        asking = Explanations(cluster, Clock(NOW), Models({"one": model}, {}, ledger()), language="de")
        while await asking.reconcile("shop", "web-crash") == 0.0:
            pass
        assert {(patch["status"].keys() <= {"explanation"}, *patch) for _, _, patch in cluster.patches} == {
            (True, "status")
        }
        stored = Incident.model_validate(cluster.objects[(kinds.INCIDENT.resource, "shop", "web-crash")])
        assert stored.status.explanation is not None
        assert stored.status.explanation.translation is None, "it adds commands"
        found = stored.status.explanation
        told += [claim.text for claim in (*found.claims, *found.hypotheses, *found.summary)]
        kept.append(json.dumps(stored.status.explanation.to_json()["answers"], ensure_ascii=False))
    sent = [question.evidence for question in model.asked]
    facts = [fact["says"] for one in sent if '"facts"' in one for fact in json.loads(one[10:-11])["facts"]]
    assert len(set(facts)) >= 230, "each must reach it"
    assert told, "some are only descriptions"
    assert [text for text in told if any(one.text in text for one in ALL if one.place == "order")] == []
    assert [one.secret for one in ALL if one.secret and one.secret in " ".join([*sent, *kept])] == []
