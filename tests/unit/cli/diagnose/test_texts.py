"""``diagnose -`` and ``diagnose FILE...``: what people paste, from standard input and files."""

import json
from pathlib import Path

import pytest
from typer.testing import CliRunner, Result

from incident_commander._cli.apps import full_app
from incident_commander._cli.diagnose import texts

REFUSED = 'FATAL: password authentication failed for user "shop"\n'
PODS = """\
$ kubectl get pods -n shop
NAME                   READY   STATUS             RESTARTS      AGE
web-6c849598b6-v7x5r   0/1     CrashLoopBackOff   23 (2m ago)   4d20h
"""


def run(*arguments: str, pasted: str | bytes = "") -> Result:
    return CliRunner(env={"COLUMNS": "80"}).invoke(full_app(), ["diagnose", *arguments], input=pasted)


def test_standard_input_is_diagnosed() -> None:
    result = run("-", pasted=REFUSED)
    assert result.exit_code == 0
    assert result.stdout.startswith("Cause: DatabaseCredentialsInvalid\n")
    assert "log, line 1" in result.stdout


def test_files_are_read_together(tmp_path: Path) -> None:
    for name, text in {"pods.txt": PODS, "web.log": REFUSED}.items():
        (tmp_path / name).write_text(text, encoding="utf-8")
    result = run(str(tmp_path / "pods.txt"), str(tmp_path / "web.log"), "-o", "json")
    found = json.loads(result.stdout)
    assert found["hypotheses"][0]["object"]["name"] == "web"
    assert "Pod/shop/web-6c849598b6-v7x5r" in found["hypotheses"][0]["evidence"][0]["ref"]


def test_one_object_of_it_can_be_asked_about() -> None:
    assert run("-", "deployment/web", pasted=PODS).stdout.startswith("Cause: CrashLoop in Deployment/shop/web\n")
    assert run("-", "deployment/web", "deployment/api", pasted=PODS).exit_code == 2


def test_what_is_missing_is_asked_for() -> None:
    said = run("-", pasted=PODS.replace("CrashLoopBackOff   23 (2m ago)", "ImagePullBackOff   0          ")).stdout
    assert "Next: Paste more: kubectl describe" in said


def test_too_much_is_refused_before_it_is_read(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(texts, "MAX_BYTES", 1024 * 1024)
    result = run("-", pasted="x" * (1024 * 1024 + 1))
    assert result.exit_code == 3
    assert "exceeds 1 MiB" in result.stderr


def test_what_is_no_output_of_anything_is_refused_with_what_to_paste() -> None:
    result = run("-", pasted="$ ls\npods.txt\n")
    assert result.exit_code == 3
    assert "kubectl describe" in result.stderr


def test_only_one_step_is_called_the_next() -> None:
    events = (
        "$ kubectl get events -n shop\n"
        "LAST SEEN   TYPE      REASON    OBJECT                     MESSAGE\n"
        "5s          Warning   Strange   pod/web-6c849598b6-v7x5r   failed to fold the map: not enough corners\n"
    )
    said = run("-", pasted=PODS.replace("CrashLoopBackOff   23 (2m ago)", "Strange            0          ") + events)
    assert said.stdout.count("Next: ") == 1
    assert "Then: Paste more" in said.stdout
