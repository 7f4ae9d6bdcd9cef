"""Outputs only format the stored path to the suspect."""

from incident_agents._diagnosis.report.document import build_document
from incident_commander._facts.workloads.graph.edges import EdgeSource
from incident_commander._reporting.views.detail import build_detail
from incident_commander._reporting.views.suspect_path import build_path, describe_path
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import Certainty
from incident_commander.api.suspect_path import (
    PathChange,
    PathChangeKind,
    PathEdge,
    PathEdgeKind,
    PathEdgeSource,
    PathHealth,
    PathNode,
)
from tests.unit.cli.stage import Stage
from tests.unit.core.consensus.council import NOW
from tests.unit.reporting.views.test_explanations import build_report, explain
from tests.unit.reporting.views.test_summary_texts import CRASH, escalate

CHANGE = PathChange(kind=PathChangeKind.RELEASED, at=NOW)
WEB = PathNode(ref="Deployment/shop/web", health=PathHealth.DEGRADED, edge=PathEdge(kind=PathEdgeKind.CALLS))
LEDGER = PathNode(ref="Deployment/bank/ledger", health=PathHealth.UNHEALTHY, change=CHANGE)


def show(*path: PathNode) -> str:
    return " ".join(Stage.of(escalate(explain(path=list(path)))).run("show", "web-crash").out.split())


def test_show_has_a_line_only_for_several_objects() -> None:
    expected = f"Path Deployment/web (degraded) calls Deployment/bank/ledger (unhealthy, released at {NOW:%H:%M}Z)"
    assert expected in show(WEB, LEDGER)
    assert "Path" not in show(LEDGER)


def test_every_edge_has_words_and_every_source_can_be_stored() -> None:
    for kind in PathEdgeKind:
        first = WEB.model_copy(update={"edge": PathEdge(kind=kind, implied=True)})
        assert "possibly " in describe_path(build_path(escalate(explain(path=[first, LEDGER]))))
    assert set(EdgeSource.__members__) <= set(PathEdgeSource.__members__)


def test_an_earlier_releases_incident_and_a_refuted_cause_have_no_path() -> None:
    for hypothesis in (CRASH, explain(), explain(Certainty.REFUTED, path=[WEB, LEDGER])):
        assert "path" not in build_detail(escalate(hypothesis)).to_json()
    assert "path" not in explain().to_json()["explanation"]


def test_an_object_that_the_incident_hides_has_no_name_health_or_change() -> None:
    foreign = TargetRef(api_version="apps/v1", kind="Deployment", namespace="bank", name="ledger")
    detail = build_detail(escalate(explain(path=[WEB, LEDGER]).model_copy(update={"object": foreign})))
    assert detail.path is not None
    assert describe_path(detail.path) == "Deployment/web (degraded) calls a Deployment in another namespace"
    assert (detail.path[1].health, detail.path[1].change) == (PathHealth.UNKNOWN, None)
    assert [word for word in ("bank", "ledger") if word in str(detail.path)] == []


def test_a_diagnosis_report_omits_the_path() -> None:
    assert "ledger" not in build_document(build_report(explain(path=[WEB, LEDGER]))).model_dump_json()
