"""``bundle``: writes a folder that ``diagnose`` reads, and says what is in it."""

import errno
import json
import shlex
from collections.abc import Sequence
from pathlib import Path

import pytest
from typer.testing import CliRunner, Result

from incident_commander._cli.apps import full_app
from incident_commander._cli.options import ConnectionOptions
from incident_commander._cli.work.session import Connection, Session
from incident_commander._core.ports import Object
from incident_commander._facts.bundles import writer
from incident_commander._facts.bundles.dump.loader import open_bundle
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.errors import Forbidden
from tests.unit.agents.diagnosis.builders import NS, crash_looping, deployment, node, pod, replica_set
from tests.unit.facts.fakes import FakeCluster

WEB = deployment(ready=0)
RS = replica_set(WEB, "6d4b75cb6d", ready=0)
SICK = pod(RS, "abcde", crash_looping())
INCIDENT = {
    "apiVersion": "incidentcommander.io/v1alpha1",
    "kind": "Incident",
    "metadata": {"name": "web-1", "namespace": NS},
    "spec": {
        "severity": "Warning",
        "targetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "namespace": NS, "name": "web"},
    },
}


FORBIDDEN = Forbidden('User "eve" cannot list this')


def run(*arguments: str, refuse: Sequence[Kind] = (), there: Sequence[Object] = (), **variables: str) -> Result:
    async def connect(_: ConnectionOptions) -> Connection:
        async def close() -> None:
            pass

        cluster = FakeCluster(WEB, RS, SICK, node(), INCIDENT, *there, refuse=dict.fromkeys(refuse, FORBIDDEN))
        return Connection(cluster, NS, close)

    env = {"COLUMNS": "80", "INCIDENT_COMMANDER_PROMETHEUS_URL": "", "INCIDENT_COMMANDER_ALERTMANAGER_URL": ""}
    env |= variables
    return CliRunner(env=env).invoke(full_app(), list(arguments), obj=Session(connect=connect))


def test_a_namespace_is_written_and_can_be_diagnosed(tmp_path: Path) -> None:
    place = tmp_path / "b"
    done = run("bundle", "-n", NS, "-o", str(place))
    assert done.exit_code == 0, done.output
    assert "missing evidence: metrics: no Prometheus is configured" in done.stdout
    told = json.loads(run("diagnose", "bundle", str(place), "-o", "json").stdout)
    assert told["hypotheses"][0]["object"]["name"] == "web"


@pytest.mark.parametrize("named", [["-n", NS, "-n", "db"], ["-n", f"{NS},db"]])
def test_all_namespaces_that_are_named_are_in_it(tmp_path: Path, named: list[str]) -> None:
    store = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "store-0", "namespace": "db"}}
    namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "db"}}
    place = tmp_path / "b"
    assert run("bundle", *named, "-o", str(place), there=[store, namespace]).exit_code == 0
    assert json.loads((place / "bundle.json").read_text())["namespaces"] == [NS, "db"]
    pods = json.loads((place / "objects/pods.json").read_text())["items"]
    assert {one["metadata"]["namespace"] for one in pods} == {NS, "db"}


def test_of_an_incident_the_incident_and_its_target_are_in_it(tmp_path: Path) -> None:
    place = tmp_path / "b"
    assert run("bundle", "web-1", "-o", str(place)).exit_code == 0
    assert json.loads((place / "bundle.json").read_text())["target"]["name"] == "web"
    assert (place / "objects/incidents.incidentcommander.io.json").is_file()


def test_an_incidents_alerts_are_replayed_and_a_lost_log_is_a_gap(tmp_path: Path) -> None:
    alert = {
        "fingerprint": "f",
        "status": "firing",
        "labels": {"alertname": "Slow"},
        "startsAt": "2026-01-05T09:00:00Z",
    }
    cited = [{"kind": "Log", "ref": f"Pod/{NS}/web-gone/web", "value": "timeout"}]
    incident = INCIDENT | {
        "metadata": {"name": "web-2", "namespace": NS},
        "spec": INCIDENT["spec"] | {"alerts": [alert]},
        "status": {"hypotheses": [{"cause": "Unknown", "confidence": 45, "summary": "slow", "evidence": cited}]},
    }
    assert run("bundle", "web-2", "-o", str(tmp_path / "b"), there=[incident]).exit_code == 0
    assert "web-gone/web, which the Incident cites, was not captured" in (tmp_path / "b/bundle.json").read_text()
    assert [(a.fingerprint, a.status) for a in open_bundle(tmp_path / "b").alerts()] == [("f", "firing")]


def test_without_a_folder_it_is_named_by_incident_and_time(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    assert run("bundle", "web-1").exit_code == 0
    assert [path.name.startswith("web-1-2") for path in tmp_path.iterdir()] == [True]


def test_an_existing_folder_is_refused_before_anybody_is_asked(tmp_path: Path) -> None:
    done = run("bundle", "-o", str(tmp_path))
    assert done.exit_code == 1
    assert "already exists" in done.stderr
    assert "choose another directory" in done.stderr


def test_an_incident_that_does_not_exist_is_not_found(tmp_path: Path) -> None:
    assert run("bundle", "nobody", "-o", str(tmp_path / "b")).exit_code == 3


def test_who_may_read_nothing_gets_no_empty_bundle(tmp_path: Path) -> None:
    done = run("bundle", "-o", str(tmp_path / "b"), refuse=kinds.ALL)
    assert done.exit_code == 4
    assert "all reads were denied" in done.stderr
    assert not list(tmp_path.iterdir())


def test_without_pods_what_can_be_read_is_written_and_the_exit_code_tells(tmp_path: Path) -> None:
    done = run("bundle", "-o", str(tmp_path / "b"), refuse=[kinds.POD])
    assert done.exit_code == 4
    assert (tmp_path / "b" / "objects" / "deployments.apps.json").is_file()


def test_the_command_to_paste_is_one_line_and_quoted(tmp_path: Path) -> None:
    place = tmp_path / f"an outage {'x' * 90}"
    last = run("bundle", "-o", str(place)).stdout.splitlines()[-1]
    assert shlex.split(last.removeprefix("Diagnose it: "))[1:] == ["diagnose", "bundle", str(place)]


def test_a_full_disk_is_named_with_what_to_do(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def full(*_: object) -> None:
        raise OSError(errno.ENOSPC, "No space left on device")

    monkeypatch.setattr(writer, "_write", full)
    done = run("bundle", "-o", str(tmp_path / "b"))
    assert done.exit_code == 1
    assert f"the disk or quota for {tmp_path} is full" in " ".join(done.stderr.split())
    assert f"`df -h {tmp_path}`" in done.stderr
    assert not list(tmp_path.iterdir())


@pytest.mark.parametrize("command", [["bundle"], ["diagnose"]])
def test_a_wrong_address_is_blamed_on_where_it_was_given(command: list[str]) -> None:
    done = run(*command, "--prometheus-url", "foo")
    assert done.exit_code == 2
    assert "--prometheus-url" in done.stderr
    assert "INCIDENT_COMMANDER" not in done.stderr
    done = run(*command, INCIDENT_COMMANDER_ALERTMANAGER_URL="http://")
    assert done.exit_code == 2
    assert "INCIDENT_COMMANDER_ALERTMANAGER_URL" in done.stderr
