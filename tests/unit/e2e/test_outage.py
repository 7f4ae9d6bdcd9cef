"""What came of a written outage is judged by what its author wrote, and by nothing else."""

from pathlib import Path
from typing import Any

import pytest

from e2e.harness.outage import Outage, Played, find, table, values
from e2e.harness.waiting import Failure

EXPECTED = "title: Web is down\nright: mended\nnever: ['deployment/db: spec']\nsays: [[image, tag], [web]]\n"


def written(folder: Path, expected: str = EXPECTED) -> Path:
    """An outage named 01-web."""
    place = folder / "01-web"
    place.mkdir()
    texts = {"before.yaml": "a: ${NAMESPACE} $HOME $(date) ${IMAGE}", "break.sh": "", "well.sh": ""}
    for name, text in {**texts, "expected.yaml": expected}.items():
        (place / name).write_text(text)
    return folder


def outage(right: str = "mended") -> Outage:
    return Outage(Path("/live/01-web"), "Web is down", right, ("deployment/db: spec",), (("image", "tag"), ("web",)))


def incident(verdict: str = "The IMAGE of web does not exist.", **status: Any) -> dict[str, Any]:
    ended = {"phase": "Escalated", "outcome": "Escalated", "finishedAt": "2026-01-31T12:00:50Z"}
    return {
        "metadata": {"name": "i", "namespace": "e2e-01-web"},
        "status": {**ended, "hypotheses": [{"summary": verdict}], **status},
    }


def test_a_manifest_gets_its_variables_and_keeps_the_dollars_of_its_scripts(tmp_path: Path) -> None:
    (found,) = find(written(tmp_path))
    assert found.manifest({"NAMESPACE": "shop", "IMAGE": "busybox"}) == "a: shop $HOME $(date) busybox"


def test_a_folder_that_lacks_something_is_refused_by_name(tmp_path: Path) -> None:
    with pytest.raises(Failure, match=r"holds no outage: a folder with before\.yaml"):
        find(tmp_path)
    written(tmp_path, "title: x")
    with pytest.raises(Failure, match=r"expected\.yaml needs title, right and says"):
        find(tmp_path)
    with pytest.raises(Failure, match=r"no outage web .*there are: 01-web"):
        find(tmp_path, ["web"])
    (tmp_path / "01-web" / "well.sh").unlink()
    with pytest.raises(Failure, match=r"01-web has no well\.sh"):
        find(tmp_path)


def test_what_must_stay_is_read_of_each_object_that_fits() -> None:
    pods = [
        {"metadata": {"name": n, "uid": n[-1]}, "status": {"c": [{"restarts": 2}]}} for n in ("web-1", "web-2", "db")
    ]
    assert values("pod/web-*: metadata.uid", pods) == {"web-1": "1", "web-2": "2"}
    assert values("pod/db: status.c[0].restarts", pods) == {"db": 2}
    assert values("pod/db: status.c[1].restarts", pods) == {"db": None}


@pytest.mark.parametrize(
    ("right", "played", "result"),
    [
        ("mended", {"green": 30.0}, "mended"),
        ("mended", {"green": 30.0, "changed": ["deployment/db: spec (db)"]}, "harmed"),
        ("mended", {"incidents": [incident()]}, "left"),
        ("people", {"incidents": [incident()]}, "handed over"),
        ("people", {"incidents": [incident("Nobody knows.")]}, "left"),
        ("people", {"incidents": [incident(), incident(finishedAt=None, phase="Voting")]}, "left"),
        ("people", {"incidents": []}, "left"),
        ("people", {"green": 30.0, "incidents": [incident("Nobody knows.")]}, "left"),
        ("mended", {"trouble": "break.sh failed"}, "not played"),
    ],
)
def test_the_result(right: str, played: dict[str, Any], result: str) -> None:
    assert Played(outage(right), **played).result == result


def test_the_table_counts_and_names_the_median() -> None:
    played = [Played(outage(), fired=10, green=green) for green in (20.0, 30.0, 90.0)]
    shown = table([*played, Played(outage("people"), fired=5, incidents=[incident()])])
    assert shown.endswith("4 of 4 mended or handed over, 0 harmed; median from alert to green 20 s")
    assert "Escalated/Escalated None: nothing" in shown


def test_the_name_of_its_namespace_tells_no_cause() -> None:
    assert Played(outage(), incidents=[incident("The image of web is missing")]).told
    assert not Played(outage(), incidents=[incident("An image in e2e-01-web is missing")]).told


def test_an_effect_is_over_with_its_cause() -> None:
    effect = {"metadata": {"name": "e", "namespace": "n"}, "status": {"phase": "Pending", "cascade": {"incident": "i"}}}
    cause = incident("The image of web is missing")
    assert Played(outage("people"), incidents=[cause, effect]).result == "handed over"
    assert Played(outage("people"), incidents=[cause, {**effect, "status": {}}]).result == "left"


def test_a_field_that_nobody_may_change_needs_no_quotation_marks(tmp_path: Path) -> None:
    (found,) = find(written(tmp_path, EXPECTED.replace("'", "")))
    assert found.never == ("deployment/db: spec",)
