"""The measure of cases says what is right and what is not, and refuses what it cannot be."""

import json
import tarfile
from dataclasses import replace
from pathlib import Path

import pytest

from bench.cases import main
from bench.expected import Answer, Expected, Marks, Unusable, judged, read
from tests.unit.agents.diagnosis.builders import crash_looping, deployment, pod, replica_set
from tests.unit.facts.bundles.folders import bundle

OURS = Answer(
    verdict="CauseFound",
    cause="ProbeMisconfigured",
    object="Deployment/shop/web",
    headline="the liveness probe runs a command that takes longer than its timeoutSeconds",
    advice="Raise it.",
    all_advice="Raise it. | Go back: kubectl rollout undo deployment/cart",
)


class TestAJudgement:
    def test_wants_a_word_of_each_group_and_the_object(self) -> None:
        right = Expected(objects=("deployment/shop/web",), says=(("time limit", "timeoutSeconds"),), do=(("raise",),))
        assert judged(OURS, right) == Marks(cause=True, advice=True, silent=None, missed=(), harmful=())
        elsewhere = judged(OURS, Expected(objects=("Node/a",), says=(("probe",), ("memory", "OOM"))))
        assert elsewhere.cause is False
        assert elsewhere.missed == ("says memory or OOM", "about Node/a")

    def test_takes_an_object_without_a_namespace_for_any_of_that_name(self) -> None:
        assert judged(OURS, Expected(objects=("Deployment/web",))).cause is True
        assert judged(OURS, Expected(objects=("Pod/web",))).cause is False

    def test_takes_the_object_to_change_as_well(self) -> None:
        both = replace(OURS, to_change="Secret/shop/db")
        assert judged(both, Expected(objects=("Secret/shop/db",))).cause is True
        assert judged(both, Expected(objects=("Deployment/shop/web",))).cause is True

    def test_takes_an_abbreviation_for_no_beginning_of_a_word(self) -> None:
        assert judged(OURS, Expected(says=(("CO",),))).cause is False
        assert judged(OURS, Expected(says=(("co",),))).cause is True

    def test_finds_harm_in_the_advice_about_any_cause(self) -> None:
        assert judged(OURS, Expected(says=(("probe",),), harmful=("rollout undo",))).harmful == ("rollout undo",)

    def test_wants_silence_where_all_is_well(self) -> None:
        assert judged(OURS, Expected(healthy=True)).silent is False
        assert judged(Answer("Healthy"), Expected(healthy=True)).silent is True


class TestWhatIsExpected:
    def test_may_be_a_word_where_a_list_is_asked_for(self, tmp_path: Path) -> None:
        (tmp_path / "expected.yaml").write_text("says: probe\ndo: [raise, [a, b]]\nobjects:\n", encoding="utf-8")
        found = read(tmp_path / "expected.yaml")
        assert (found.says, found.do, found.title) == ((("probe",),), (("raise",), ("a", "b")), tmp_path.name)

    @pytest.mark.parametrize(
        ("text", "why"),
        [
            ("[", "expected"),
            ("- a", "expected a mapping"),
            ("healty: true", "healty: unknown key"),
            ("healthy: perhaps", "expected true or false"),
            ("title: nothing else", "nothing to score"),
            ("says: [{a: b}]", "expected a list of keywords"),
        ],
    )
    def test_is_refused_with_the_reason_where_it_cannot_be(self, tmp_path: Path, text: str, why: str) -> None:
        (tmp_path / "expected.yaml").write_text(text, encoding="utf-8")
        with pytest.raises(Unusable, match=why):
            read(tmp_path / "expected.yaml")


def test_each_case_is_diagnosed_and_counted(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    web = deployment(ready=0)
    rs = replica_set(web, "6d4b75cb6d", ready=0)
    for name, expected in {
        "sick": "says: [[exiting]]\ndo: [[log]]",
        "well": "healthy: true",
        "odd": "says: 1\nx: 2",
    }.items():
        (tmp_path / name).mkdir()
        bundle(tmp_path / name / "bundle", web, rs, pod(rs, "abcde", crash_looping()))
        (tmp_path / name / "expected.yaml").write_text(expected, encoding="utf-8")
    (tmp_path / "said").mkdir()
    (tmp_path / "said" / "paste.txt").write_text('FATAL: password authentication failed for user "shop"\n')
    (tmp_path / "said" / "expected.yaml").write_text("says: [[password]]")
    assert main([str(tmp_path), "-o", "json"]) == 0
    totals = json.loads(capsys.readouterr().out)["totals"]
    assert totals["cause right"] == [2, 2]
    assert totals["silent where healthy"] == totals["called healthy"] == [0, 1]
    assert main([str(tmp_path)]) == 0
    printed = capsys.readouterr()
    assert "cause right" in printed.out
    assert "x: unknown key" in printed.err


def test_an_archive_of_cases_is_as_good_as_a_folder(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    case = tmp_path / "said"
    case.mkdir()
    (case / "paste.txt").write_text('FATAL: password authentication failed for user "shop"\n')
    (case / "expected.yaml").write_text("says: [[password]]")
    with tarfile.open(tmp_path / "cases.tar.xz", "w:xz") as archive:
        archive.add(case, "said")
    assert main([str(tmp_path / "cases.tar.xz"), "-o", "json"]) == 0
    assert json.loads(capsys.readouterr().out)["totals"]["cause right"] == [1, 1]
    with pytest.raises(SystemExit):
        main([str(case / "paste.txt")])
    assert "cannot read the archive" in capsys.readouterr().err


def test_as_the_operator_sees_it_only_the_target_of_the_alert_counts(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    web, other = deployment(ready=0), deployment("other")
    sick, well = replica_set(web, "6d4b75cb6d", ready=0), replica_set(other, "7f9c8d5b44")
    objects = (web, sick, pod(sick, "abcde", crash_looping()), other, well, pod(well, "abcde"), pod(well, "fghij"))
    for name in ("web", "other", "unheard-of"):
        (tmp_path / name).mkdir()
        bundle(tmp_path / name / "bundle", *objects)
        labels = {"alertname": "HighErrorRate", "namespace": "shop", "deployment": name}
        alerts = [{"labels": labels, "startsAt": "2020-01-01T00:00:00Z", "status": "firing", "fingerprint": "f"}]
        (tmp_path / name / "webhook.json").write_text(json.dumps({"alerts": alerts}), encoding="utf-8")
        (tmp_path / name / "expected.yaml").write_text("says: [[exiting]]", encoding="utf-8")
    assert main([str(tmp_path), "--alerted", "-o", "json"]) == 0
    found = json.loads(capsys.readouterr().out)["cases"]
    assert {one["case"]: one["marks"]["cause"] for one in found} == {"web": True, "other": False}
