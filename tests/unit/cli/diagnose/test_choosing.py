"""Of a long timeline, what is shown has to do with the cause."""

from datetime import timedelta

from incident_commander._cli.diagnose.choosing import select_changes
from incident_commander._facts.changes.timeline import Change
from tests.unit.agents.diagnosis.builders import NOW


def ago(minutes: float, ref: str, text: str = "created", *, symptom: bool = False) -> Change:
    return Change(NOW - timedelta(minutes=minutes), ref, text, symptom)


ABOUT = {"Deployment/shop/web"}


def test_what_is_about_the_cause_or_near_its_symptoms_comes_first() -> None:
    own = ago(200, "Deployment/shop/web", "rolled out revision 2")
    near = ago(101, "ConfigMap/shop/conf", "edited by kubectl")
    failing = ago(100, "Pod/shop/web-abc-1", "BackOff: restarting", symptom=True)
    others = [ago(n, f"ConfigMap/shop/other-{n}") for n in range(80, 40, -1)]
    noise = [ago(n, f"Pod/shop/api-{n}", "Unhealthy: 503", symptom=True) for n in range(40, 20, -1)]
    shown = select_changes([own, near, failing, *others, *noise], ABOUT, 8)
    assert shown[:3] == [own, near, failing]
    assert len(shown) == 8


def test_without_symptoms_the_latest_are_shown() -> None:
    changes = [ago(n, f"ConfigMap/shop/c-{n}") for n in range(30, 0, -1)]
    assert select_changes(changes, (), 8) == changes[-8:]
