"""The scripts in deploy/custom-fixes against real servers. `make e2e-custom-fixes` runs them through the operator."""

import json
import os
import subprocess
import sys
import time
import urllib.request
from contextlib import ExitStack
from urllib.parse import urlsplit

import pytest

from e2e.harness.manifests import ROOT, read
from tests import postgresql
from tests.ports import free_port


def load_container(name):
    template = read(ROOT / f"deploy/custom-fixes/{name}.yaml")[1]
    (container,) = template["spec"]["jobTemplate"]["spec"]["template"]["spec"]["containers"]
    return container["command"], {entry["name"]: entry.get("value", "") for entry in container["env"]}


def test_only_old_idle_transactions_of_the_database_are_terminated(monkeypatch):
    monkeypatch.delenv("POSTGRESQL_URL", raising=False)
    command, env = load_container("end-idle-transactions")
    database = """it's "$(PGUSER)" \\n;"""
    with postgresql.serving() as url, ExitStack() as sessions:
        path = f"{postgresql.find()}:{os.environ['PATH']}"
        env |= {"PATH": path, "PGHOST": "127.0.0.1", "PGPORT": str(urlsplit(url).port), "DATABASE": database}

        def run(*arguments, **extra):
            return subprocess.check_output(arguments, env=env | extra, text=True)

        def connect(name, sql="BEGIN;", user="shop", database=database):
            settings = env | {"PGAPPNAME": name, "PGUSER": user, "PGDATABASE": database}
            pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
            psql = sessions.enter_context(subprocess.Popen(["psql", "-XqtA"], env=settings, text=True, **pipes))
            print(sql, "\\echo ready", file=psql.stdin, flush=True)
            assert psql.stdout.readline() == "ready\n"

        def list_survivors(seconds):
            run(*command, IDLE_SECONDS=seconds)
            return set(run("psql", "-Xtc", "SELECT application_name FROM pg_stat_activity").split()) - {"psql"}

        run("createdb", database, PGUSER="postgres")
        run("createuser", "shop", PGUSER="postgres")
        run("createuser", "-gpg_signal_backend", "-gpg_read_all_stats", "session_reaper", PGUSER="postgres")
        connect("superuser", user="postgres")
        connect("elsewhere", database="postgres")
        connect("pg_dump")
        connect("idle", "")
        connect("leaked")
        connect("aborted", "BEGIN; SELECT 1/0;")
        assert list_survivors("3600") >= {"leaked", "aborted"}
        assert list_survivors("0") == {"superuser", "elsewhere", "pg_dump", "idle"}


def call(url, path, **body):
    with urllib.request.urlopen(f"{url}/v3/{path}", json.dumps(body).encode(), 60) as response:
        return json.load(response)


@pytest.fixture
def members(control_plane_assets, tmp_path):
    """Start a three-member etcd, and yield its processes by client URL."""
    peers = {name: f"http://127.0.0.1:{free_port()}" for name in "abc"}
    common = [f"--initial-cluster={','.join(map('='.join, peers.items()))}", "--election-timeout=3000"]
    processes = {}
    with ExitStack() as exits:
        for name, peer in peers.items():
            url = f"http://127.0.0.1:{free_port()}"
            command = [control_plane_assets.etcd, f"--name={name}", "--unsafe-no-fsync", "--log-level=error", *common]
            command += [f"--listen-peer-urls={peer}", f"--initial-advertise-peer-urls={peer}"]
            command += [f"--listen-client-urls={url}", f"--advertise-client-urls={url}"]
            processes[url] = exits.enter_context(subprocess.Popen(command, cwd=tmp_path))
            exits.callback(processes[url].kill)
        deadline = time.monotonic() + 60
        while (check := run_etcd_script(url, "check")).returncode:
            assert time.monotonic() < deadline, check.stderr
            time.sleep(0.5)
        yield processes


def run_etcd_script(url, stage):
    env = load_container("defragment-etcd")[1] | {"ENDPOINT": url, "PAUSE_SECONDS": "0"}
    command = [sys.executable, "-c", env["SCRIPT"], stage]
    return subprocess.run(command, env=env, capture_output=True, text=True, check=False)


@pytest.mark.apiserver
def test_etcd_is_defragmented_leader_last_and_only_while_healthy(members):
    url = next(iter(members))
    urls = {member["ID"]: member["clientURLs"][0] for member in call(url, "cluster/member/list")["members"]}
    first, second, third = urls
    call(urls[call(url, "maintenance/status")["leader"]], "maintenance/transfer-leadership", targetID=first)
    call(url, "maintenance/alarm", action="ACTIVATE", alarm="NOSPACE", memberID=first)

    result = run_etcd_script(url, "defragment")
    assert result.returncode == 0, result.stderr
    assert [word for word in result.stdout.split() if word in members] == [urls[second], urls[third], urls[first]]
    assert not call(url, "maintenance/alarm", action="GET").get("alarms")

    members[urls[third]].kill()
    for stage in ("check", "defragment"):
        result = run_etcd_script(urls[first], stage)
        assert (result.returncode, result.stdout) == (1, "")
        assert urls[third] in result.stderr
