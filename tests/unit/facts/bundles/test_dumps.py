"""Other tools' dumps: layouts, archives, missing data and limits."""

import gzip
import io
import json
import tarfile
import zipfile
from pathlib import Path
from typing import Any

import pytest
import yaml
from typer.testing import CliRunner

from incident_agents._diagnosis.absence import is_fully_listed
from incident_commander import sdk
from incident_commander._cli.apps import full_app
from incident_commander._core.ports import LogRef
from incident_commander._facts.bundles.dump.loader import open_bundle
from incident_commander._facts.bundles.dump.logs import PodIndex
from incident_commander._facts.bundles.dump.sources import DumpLimits
from incident_commander._facts.bundles.mixed import parse_documents
from incident_commander._facts.bundles.replay import read_evidence
from incident_commander.api import kinds
from incident_commander.errors import BundleError
from tests.unit.agents.diagnosis.builders import NS, crash_looping, deployment, pod, replica_set, running, service

REPLICA_SET = replica_set(deployment(ready=0), "6d4b75cb6d", ready=0)
POD, HEALTHY = pod(REPLICA_SET, "abcde", crash_looping()), pod(REPLICA_SET, "abcde", running())
NAME, CONTAINER = POD["metadata"]["name"], POD["spec"]["containers"][0]["name"]
UNTYPED = {key: value for key, value in POD.items() if key not in ("kind", "apiVersion")}
ERROR = "Error: environment variable LEDGER_URL is not set"


def dump_list(kind: str, *items: Any, as_yaml: bool = False, **fields: Any) -> str:
    document = {"kind": f"{kind}List", "apiVersion": "v1", "items": list(items) or None, **fields}
    return yaml.safe_dump(document) if as_yaml else json.dumps(document, indent=4) + "\n"


def mark(log: str) -> str:
    title = f"logs for container {CONTAINER} of pod {NS}/{NAME} ====\n"
    return f"==== START {title}{log}==== END {title}"


def pack(root: Path, files: dict[str, str], form: str = "folder") -> Path:
    path = root / "dump"
    if form == "folder":
        for name, text in files.items():
            (path / name).parent.mkdir(parents=True, exist_ok=True)
            (path / name).write_text(text)
    elif form == "zip":
        with zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED) as archive:
            for name, text in files.items():
                archive.writestr(name, text)
    else:
        with tarfile.open(path, f"w:{form}") as tar:
            for name, text in files.items():
                member = tarfile.TarInfo(name)
                member.size = len(text)
                tar.addfile(member, io.BytesIO(text.encode()))
    return path


PODS = {f"{NS}/pods.json": dump_list("Pod", UNTYPED)}
GATHERED = f"image/namespaces/{NS}"
LAYOUTS = {
    "cluster-info": {**PODS, f"{NS}/{NAME}/logs.txt": mark(ERROR)},
    "support-bundle": {
        f"cluster-resources/pods/{NS}.json": dump_list("Pod", POD),
        f"cluster-resources/pods/logs/{NS}/{NAME}/{CONTAINER}-previous.log": ERROR,
    },
    "old-support-bundle": {f"cluster-resources/pods/{NS}.json": json.dumps([UNTYPED]), f"logs/{NAME}.log": ERROR},
    "must-gather": {
        f"{GATHERED}/core/pods.yaml": "---\n" + dump_list("Pod", POD, as_yaml=True),
        f"{GATHERED}/pods/{NAME}/{NAME}.yaml": yaml.safe_dump(POD),
        f"{GATHERED}/pods/{NAME}/{CONTAINER}/{CONTAINER}/logs/previous.log": ERROR,
        f"{GATHERED}/pods/{NAME}/{CONTAINER}/{CONTAINER}/logs/previous.insecure.log": "",
    },
    "bundle": {"b/objects/pods.json": dump_list("Pod", POD), f"b/logs/{NS}/{NAME}/{CONTAINER}.log": ERROR},
}


@pytest.mark.parametrize("form", ["folder", "zip", "gz", "xz"])
@pytest.mark.parametrize("layout", LAYOUTS)
def test_logs_are_tied_to_pods(tmp_path: Path, layout: str, form: str) -> None:
    path = pack(tmp_path, LAYOUTS[layout], form)
    evidence = read_evidence(path)
    assert len(evidence.list_objects(kinds.POD)) == 1
    previous = layout in ("support-bundle", "must-gather")
    assert [(log.pod, log.previous, log.lines) for log in evidence.logs] == [(NAME, previous, (ERROR,))]
    assert evidence.captured_at.strftime("%Y-%m-%dT%H:%M:%S") in json.dumps(POD)
    assert "LEDGER_URL" in sdk.diagnose(path).hypotheses[0].summary


@pytest.mark.parametrize("arguments", [["-"], ["bundle", "-"]])
@pytest.mark.parametrize(("as_yaml", "encoding"), [(False, "utf-8"), (True, "utf-8"), (False, "utf-16")])
def test_a_stream_is_read_from_standard_input(arguments: list[str], as_yaml: bool, encoding: str) -> None:
    lists = dump_list("Service", as_yaml=as_yaml) + dump_list("Pod", UNTYPED, as_yaml=as_yaml)
    stream = f"$ kubectl cluster-info dump\n{lists}{mark(dump_list('Pod', HEALTHY) + ERROR)}"
    result = CliRunner().invoke(full_app(), ["diagnose", *arguments, "-o", "json"], input=stream.encode(encoding))
    assert "LEDGER_URL" in json.loads(result.stdout)["hypotheses"][0]["summary"]


def test_a_log_is_not_guessed_among_pods_of_one_name() -> None:
    spec = {"containers": [{"name": "db"}]}
    index = PodIndex({"metadata": {"name": "db-0", "namespace": name}, "spec": spec} for name in "ab")
    assert index.find_container("logs/b/db-0/db.log") == LogRef("b", "db-0", "db", False)
    assert index.find_container("logs/db-0/db.log") is None
    assert index.find_container("logs/b/db-0/describe.txt") is None


def test_absence_is_known_only_where_a_kind_was_listed(tmp_path: Path) -> None:
    config = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a", "namespace": NS}}
    files = {**PODS, f"{NS}/services.json": dump_list("Service"), "a.yaml": yaml.safe_dump(config)}
    evidence = read_evidence(pack(tmp_path, files))
    assert is_fully_listed(evidence, kinds.SERVICE, NS)
    assert not is_fully_listed(evidence, kinds.SERVICE, "other")
    assert not is_fully_listed(evidence, kinds.CONFIG_MAP, NS)
    assert not is_fully_listed(evidence, kinds.POD)
    assert not evidence.was_collected(kinds.SECRET)


def test_a_service_is_not_blamed_for_pods_that_were_not_collected(tmp_path: Path) -> None:
    other = service("api", {"app": "api"})
    other["metadata"]["namespace"] = "other"
    files = {f"{NS}/pods.json": dump_list("Pod", HEALTHY), "other/services.json": dump_list("Service", other)}
    assert [hypothesis.cause for hypothesis in sdk.diagnose(pack(tmp_path, files)).hypotheses] == [sdk.Cause.UNKNOWN]


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("other/pods.json", dump_list("Pod", POD)[:200]),
        ("other/pods.json", ""),
        ("other/pods.json", dump_list("Pod", HEALTHY, metadata={"continue": "next"})),
        ("other/pods.yaml", "items: &a [*a]"),
        ("pods-errors.json", '{"other": "forbidden"}'),
    ],
    ids=["truncated", "empty", "first-page", "recursive", "forbidden"],
)
def test_a_bad_file_is_a_gap_and_rules_out_healthy(tmp_path: Path, name: str, text: str) -> None:
    assert sdk.diagnose(pack(tmp_path, {f"{NS}/pods.json": dump_list("Pod", HEALTHY)})).healthy
    diagnosis = sdk.diagnose(pack(tmp_path, {name: text}))
    assert any(gap.startswith(name) for gap in diagnosis.gaps)
    assert not diagnosis.healthy


def test_a_failed_log_request_is_not_a_log(tmp_path: Path) -> None:
    assert not read_evidence(pack(tmp_path, {**PODS, "logs.txt": mark("Request log error: i/o timeout\n")})).logs


def test_a_truncated_archive_yields_its_first_files(tmp_path: Path) -> None:
    path = pack(tmp_path, {**PODS, "rest": str(list(range(20_000)))}, "gz")
    path.write_bytes(path.read_bytes()[:-9000])
    evidence = read_evidence(path)
    assert evidence.list_objects(kinds.POD)
    assert "pods" in evidence.partial


@pytest.mark.parametrize("form", ["zip", "gz"])
def test_unsafe_paths_are_skipped(tmp_path: Path, form: str) -> None:
    unsafe = {f"{prefix}{NAME}.log": ERROR for prefix in ("../", f"{tmp_path}/", "a/" * 40)}
    assert not read_evidence(pack(tmp_path, PODS | unsafe, form)).logs
    assert [path.name for path in tmp_path.iterdir()] == ["dump"]


def test_links_are_not_followed(tmp_path: Path) -> None:
    folder = pack(tmp_path, PODS)
    (tmp_path / "outside").write_text(ERROR)
    (folder / f"{NAME}.log").symlink_to(tmp_path / "outside")
    with tarfile.open(tmp_path / "tar", "w") as archive:
        archive.add(folder, "dump")
    for evidence in map(read_evidence, (folder, tmp_path / "tar")):
        assert not evidence.logs
        assert any("links" in gap for gap in evidence.gaps)


@pytest.mark.parametrize("form", ["folder", "zip", "gz"])
def test_too_many_entries_are_refused(tmp_path: Path, form: str) -> None:
    with pytest.raises(BundleError, match="more than 2 entries"):
        open_bundle(pack(tmp_path, dict.fromkeys("abc", "x"), form), limits=DumpLimits(entries=2))


@pytest.mark.parametrize("form", ["zip", "gz"])
def test_a_decompression_bomb_is_refused(tmp_path: Path, form: str) -> None:
    with pytest.raises(BundleError, match="500 times its size"):
        open_bundle(pack(tmp_path, {"zeros": "\0" * 4_000_000}, form))


@pytest.mark.parametrize("limits", [DumpLimits(document_bytes=100), DumpLimits(values=10)])
def test_objects_past_a_limit_are_a_gap(tmp_path: Path, limits: DumpLimits) -> None:
    bundle = open_bundle(pack(tmp_path, LAYOUTS["cluster-info"]), limits=limits)
    assert not bundle.was_collected(kinds.POD)
    assert "pods.json" in bundle.findings()[0]


@pytest.mark.parametrize(("subject", "is_whole"), [(POD, True), (HEALTHY, False)])
def test_only_healthy_pods_logs_are_shortened(tmp_path: Path, subject: Any, is_whole: bool) -> None:
    (tmp_path / "dump").write_bytes(
        gzip.compress((dump_list("Pod", subject) + mark("first\n" + "ok\n" * 2000)).encode())
    )
    bundle = open_bundle(tmp_path / "dump", limits=DumpLimits(healthy_log_bytes=0))
    assert bundle.log_end(bundle.log_places()[0], 10_000).startswith("first") is is_whole


def test_a_truncated_zip_is_reported_as_truncated(tmp_path: Path) -> None:
    path = pack(tmp_path, PODS, "zip")
    path.write_bytes(path.read_bytes()[:-30])
    with pytest.raises(BundleError, match=r"zip archive is truncated.*download it again"):
        open_bundle(path)


VOLUME = "apiVersion: longhorn.io/v1beta2\nkind: Volume\nmetadata: {name: data}\n"


def test_unquoted_redaction_masks_are_strings() -> None:
    mask = "***HIDDEN***"
    text = f"a: {mask}:80\nb: [{mask}, '{mask}']\n{mask}: |\n  ip: {mask}"
    assert parse_documents("a.yaml", text.encode(), is_json=False) == [
        {"a": f"{mask}:80", "b": [mask, mask], mask: f"ip: {mask}"}
    ]


@pytest.mark.parametrize(
    ("path", "text", "is_partial"),
    [
        ("longhorn/data.yaml", "kind: ''\nip: ***HIDDEN***", False),
        ("longhorn/data.yaml", VOLUME + "spec: [", False),
        ("cluster-resources/custom-resources/volumes.longhorn.io/a.json", '[{"apiVersion": ', False),
        ("all.yaml", VOLUME + "---\nspec: [", True),
        ("all.yaml", "apiVersion: v1\nkind: List\nitems: [", True),
    ],
)
def test_only_a_file_that_may_hold_pods_makes_them_partial(tmp_path, path, text, is_partial) -> None:
    assert ("pods" in read_evidence(pack(tmp_path, PODS | {path: text})).partial) is is_partial
