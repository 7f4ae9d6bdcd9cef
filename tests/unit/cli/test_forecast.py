"""``forecast`` on files, and against a Prometheus that fails."""

import json
import socket
import ssl
import threading
from contextlib import closing, contextmanager
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest
from typer.testing import CliRunner

from incident_commander._adapters.prometheus.access import PrometheusAccess
from incident_commander._adapters.prometheus.bulk import BulkPrometheus
from incident_commander._cli.commands.forecast import app
from incident_commander._core.ports import Query
from incident_commander.errors import MetricsUnavailable
from tests.controlplane.pki import Authority


def run(*arguments):
    return CliRunner().invoke(app, list(map(str, arguments)), env={"COLUMNS": "200"}, catch_exceptions=False)


def matrix(values, name="disk", **extra):
    rows = [{"metric": {"id": name}, "values": [[60 * i, str(value)] for i, value in enumerate(values)]}]
    return json.dumps({"status": "success", "data": {"resultType": "matrix", "result": rows}, **extra})


@contextmanager
def serve(status, body, tls=None):
    received = []

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            received.append(self)
            self.send_response(status)
            self.send_header("Location", "/login")
            self.end_headers()
            self.wfile.write(body.encode())

    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        try:
            yield f"{'https' if tls else 'http'}://user:hunter2@127.0.0.1:{server.server_port}", received
        finally:
            server.shutdown()


@pytest.mark.parametrize(
    ("content", "options", "code", "text"),
    [
        (matrix(range(80), "[red]\x1b[2J"), "--limit 100", 1, r"[red]\x1b[2J"),
        (matrix([5] * 80), "--limit 1Ki", 0, "1 Stable"),
        (matrix([5] * 3), "--limit 100", 3, "too few samples"),
        (matrix([5] * 3), "--limit 100 --backtest", 3, "15 samples"),
        (matrix(range(120)), "--limit 100 --backtest", 0, "predicted  1 of 1"),
        (matrix(range(120)), "--limit 100 --backtest -o yaml", 0, "actual: 6000"),
        (matrix(range(80)), "--limit 100 -o yaml", 1, "reason: Growth"),
        (matrix([1]), "", 2, "--limit"),
        (matrix([1]), "--limit -1", 2, "positive"),
        (matrix(range(100, 20, -1)), "--limit 0", 1, "in 22m"),
        (matrix(range(100, 20, -1)), "--limit 100", 0, "1 series will fall to zero"),
        (matrix(range(100, -20, -1)), "--limit 0 --backtest", 0, "predicted  1 of 1"),
        (matrix(range(1, 80)), "--limit 0", 0, "no steady decline"),
        (matrix([0] * 80), "--limit 0", 1, "at zero"),
        (matrix([1]), "--limit 1 --horizon 0s", 2, "--horizon"),
        (matrix(["many"]), "--limit 1", 2, "many"),
        ("[]", "--limit 1", 2, "data.result"),
        ("{", "--limit 1", 2, "line 1"),
    ],
    ids=lambda value: str(value)[:30],
)
def test_files(tmp_path, content, options, code, text):
    (tmp_path / "series.json").write_text(content)
    result = run(tmp_path / "series.json", *options.split())
    assert result.exit_code == code
    assert text in result.output


@pytest.mark.parametrize(
    ("status", "body", "code", "text"),
    [
        (503, "starting", 5, "starting"),
        (302, "", 5, "redirects"),
        (200, '{"status": "success"}', 5, "malformed"),
        (200, matrix([1], warnings=["store down"]), 5, "store down"),
        (200, matrix([]), 3, "no series in namespace shop"),
    ],
)
def test_a_failing_or_empty_prometheus_is_an_error(status, body, code, text):
    with serve(status, body) as (url, _):
        result = run("-n", "shop", "--history", "1h", "--prometheus-url", url)
    assert (result.exit_code, result.stdout) == (code, "")
    assert text in result.stderr
    assert "hunter2" not in result.stderr


@pytest.mark.parametrize(("listening", "text"), [(True, "timed out after 1 s"), (False, "refused")])
def test_a_slow_or_absent_prometheus_is_an_error(listening, text):
    with socket.socket() as server:
        server.bind(("127.0.0.1", 0))
        if listening:
            server.listen()
        result = run("-A", "--timeout", "1s", "--prometheus-url", f"http://127.0.0.1:{server.getsockname()[1]}")
    assert result.exit_code == 5
    assert text in result.stderr


def test_requests_carry_credentials_and_cluster_labels_and_responses_are_bounded():
    access = PrometheusAccess(headers={"X-Scope-OrgID": "a"})
    with (
        serve(200, matrix(range(80))) as (url, received),
        closing(BulkPrometheus(url, access, labels={"cluster": "west"}, max_response_bytes=100)) as client,
        pytest.raises(MetricsUnavailable, match="exceeds 100 bytes"),
    ):
        client.query_range(Query("up", "up"), 0, 60, 15)
    assert "west" in received[0].path
    assert received[0].headers["X-Scope-OrgID"] == "a"
    assert received[0].headers["Authorization"].startswith("Basic ")


@pytest.mark.parametrize(
    ("trusted", "address", "code"), [(True, "127.0.0.1", 0), (False, "127.0.0.1", 5), (True, "127.0.0.2", 5)]
)
def test_the_server_certificate_is_verified(tmp_path, monkeypatch, trusted, address, code):
    pair = Authority(tmp_path).issue("prometheus", "prometheus", alternative_names=[f"IP:{address}"])
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(pair.certificate, pair.key)
    if trusted:
        monkeypatch.setenv("INCIDENT_COMMANDER_PROMETHEUS_CA_FILE", str(tmp_path / "ca.crt"))
    with serve(200, matrix([1] * 20), tls) as (url, _):
        result = run("--query", "up", "--limit", "9", "--backtest", "--prometheus-url", url)
    assert result.exit_code == code, result.output
    assert ("CERTIFICATE_VERIFY_FAILED" in result.stderr) is bool(code)
