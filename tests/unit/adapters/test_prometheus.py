"""The real Prometheus' adapter, against a scripted HTTP server."""

import asyncio
import math
import ssl
from collections.abc import AsyncIterator, Mapping
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import pytest
from aiohttp import web
from aiohttp.test_utils import TestServer

from incident_commander._adapters.prometheus.access import PrometheusAccess
from incident_commander._adapters.prometheus.metrics import PrometheusMetrics
from incident_commander._core.ports import Query
from incident_commander._facts.promql.results import parse_result
from incident_commander.errors import ConfigurationError, MetricsUnavailable, QueryRefused
from incident_commander.settings import Settings
from tests.controlplane.pki import Authority
from tests.unit.adapters.nobody import nobody

NOW = datetime(2026, 1, 5, 12, tzinfo=UTC)
UP = Query("up", 'up{job="x"}')


class Scripted:
    def __init__(self) -> None:
        self.url = ""
        self.answers: list[tuple[int, object]] = []
        self.forms: list[dict[str, str]] = []
        self.headers: list[Mapping[str, str]] = []
        self.moved: dict[str, tuple[int, str]] = {}
        """Path: status and location of a redirect."""
        self.hang = False

    async def handle(self, request: web.Request) -> web.Response:
        self.forms.append({"path": request.path, **{k: str(v) for k, v in (await request.post()).items()}})
        self.headers.append(dict(request.headers))
        if self.hang:
            await asyncio.Event().wait()
        if request.path in self.moved:
            status, location = self.moved[request.path]
            return web.Response(status=status, headers={"Location": location})
        code, content = self.answers.pop(0) if len(self.answers) > 1 else self.answers[0]
        return (
            web.json_response(content, status=code)
            if not isinstance(content, str)
            else web.Response(text=content, status=code)
        )


@pytest.fixture
async def server(monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[Scripted]:
    monkeypatch.setattr("incident_commander._adapters.prometheus.metrics._PAUSE_SECONDS", 0.0)
    scripted = Scripted()
    app = web.Application()
    app.router.add_route("*", "/{path:.*}", scripted.handle)
    async with TestServer(app, shutdown_timeout=0) as running:
        scripted.url = str(running.make_url(""))
        yield scripted


@pytest.fixture
async def metrics(server: Scripted) -> AsyncIterator[PrometheusMetrics]:
    found = PrometheusMetrics(server.url)
    yield found
    await found.close()


def success(kind: str, result: object) -> tuple[int, object]:
    return 200, {"status": "success", "data": {"resultType": kind, "result": result}}


class TestAnswers:
    async def test_a_vector_is_one_point_for_each_series(self, server: Scripted, metrics: PrometheusMetrics) -> None:
        server.answers = [success("vector", [{"metric": {"job": "x"}, "value": [1.5, "2"]}])]
        found = await metrics.query(UP, NOW)
        assert [(dict(s.labels), list(s.points)) for s in found] == [({"job": "x"}, [(1.5, 2.0)])]
        assert server.forms[0]["path"] == "/api/v1/query"
        assert server.forms[0]["query"] == UP.promql
        assert float(server.forms[0]["time"]) == NOW.timestamp()

    async def test_a_matrix_is_a_line_for_each_series(self, server: Scripted, metrics: PrometheusMetrics) -> None:
        server.answers = [success("matrix", [{"metric": {}, "values": [[1, "2"], [2, "3"]]}])]
        (found,) = await metrics.query_range(UP, NOW - timedelta(minutes=1), NOW, 15)
        assert list(found.points) == [(1.0, 2.0), (2.0, 3.0)]
        assert server.forms[0]["step"] == "15"

    async def test_nothing_is_no_data_and_no_error(self, server: Scripted, metrics: PrometheusMetrics) -> None:
        server.answers = [success("vector", [])]
        assert await metrics.query(UP, NOW) == []

    def test_nan_is_no_data_and_infinity_is_a_value(self) -> None:
        rows = [{"metric": {"a": "1"}, "value": [1, "NaN"]}, {"metric": {"a": "2"}, "value": [1, "+Inf"]}]
        (found,) = parse_result({"resultType": "vector", "result": rows})
        assert found.points == ((1.0, math.inf),)

    def test_a_native_histogram_has_no_single_value(self) -> None:
        assert parse_result({"resultType": "vector", "result": [{"metric": {}, "histogram": [1, {}]}]}) == []

    def test_a_scalar_is_a_series_without_labels(self) -> None:
        (found,) = parse_result({"resultType": "scalar", "result": [1, "4"]})
        assert (dict(found.labels), found.points) == ({}, ((1.0, 4.0),))


class TestTrouble:
    async def test_an_error_names_the_query_and_what_prometheus_said(
        self, server: Scripted, metrics: PrometheusMetrics
    ) -> None:
        server.answers = [(400, {"status": "error", "errorType": "bad_data", "error": "parse error at 5"})]
        with pytest.raises(QueryRefused, match=r"up: 400 bad_data: parse error at 5"):
            await metrics.query(UP, NOW)

    async def test_a_login_page_is_no_answer(self, server: Scripted, metrics: PrometheusMetrics) -> None:
        server.answers = [(200, "<html>please log in")]
        with pytest.raises(MetricsUnavailable, match="please log in"):
            await metrics.query(UP, NOW)

    @pytest.mark.parametrize(
        "data", [{}, {"resultType": "string", "result": [1, "x"]}, {"resultType": "vector", "result": 3}]
    )
    async def test_another_form_is_no_answer(
        self, server: Scripted, metrics: PrometheusMetrics, data: dict[str, object]
    ) -> None:
        server.answers = [(200, {"status": "success", "data": data})]
        with pytest.raises(MetricsUnavailable, match="malformed response"):
            await metrics.query(UP, NOW)

    async def test_a_passing_trouble_is_tried_once_more(self, server: Scripted, metrics: PrometheusMetrics) -> None:
        server.answers = [(503, "starting"), success("vector", [])]
        assert await metrics.query(UP, NOW) == []

    async def test_nobody_listening_is_said_with_the_address(self) -> None:
        with nobody() as address:
            metrics = PrometheusMetrics(address)
            with pytest.raises(MetricsUnavailable, match=address):
                await metrics.query(UP, NOW)
            await metrics.close()

    async def test_silence_ends_after_the_time_out(self, server: Scripted) -> None:
        server.hang = True
        metrics = PrometheusMetrics(server.url, timeout_seconds=0.05)
        with pytest.raises(MetricsUnavailable, match="up timed out"):
            await metrics.query(UP, NOW)
        await metrics.close()

    async def test_an_answer_beyond_the_bound_is_refused(self, server: Scripted) -> None:
        server.answers = [success("vector", [{"metric": {"a": "x" * 5000}, "value": [1, "1"]}])]
        metrics = PrometheusMetrics(server.url, largest=1000)
        with pytest.raises(MetricsUnavailable, match="more than 1000 bytes"):
            await metrics.query(UP, NOW)
        await metrics.close()


class TestGaps:
    """An answer that is not whole is missing data, and never says that nothing is there."""

    @pytest.mark.parametrize(
        ("more", "said"),
        [
            ({"isPartial": True}, "isPartial"),
            ({"warnings": ["No StoreAPIs matched for this query"]}, "No StoreAPIs matched"),
            ({"warnings": ["PromQL info: x", "store:10901: deadline exceeded"]}, "deadline exceeded"),
        ],
    )
    async def test_of_stores_are_told(
        self, server: Scripted, metrics: PrometheusMetrics, more: dict[str, object], said: str
    ) -> None:
        server.answers = [(200, {"status": "success", "data": {"resultType": "vector", "result": []}, **more})]
        with pytest.raises(MetricsUnavailable, match=f"up: partial response: .*{said}"):
            await metrics.query(UP, NOW)
        asked = server.forms[0]
        assert (asked["partial_response"], asked["deny_partial_response"]) == ("false", "1")

    async def test_remarks_on_the_query_are_none(self, server: Scripted, metrics: PrometheusMetrics) -> None:
        remarks = {"isPartial": False, "warnings": ["PromQL warning: quantile value should be between 0 and 1"]}
        server.answers = [(200, {"status": "success", "data": {"resultType": "vector", "result": []}, **remarks})]
        assert await metrics.query(UP, NOW) == []


class TestRedirects:
    @pytest.mark.parametrize("status", [301, 302, 303, 307, 308])
    async def test_are_followed_with_the_query(self, server: Scripted, metrics: PrometheusMetrics, status: int) -> None:
        server.moved = {"/api/v1/query": (status, "/prometheus/api/v1/query")}
        server.answers = [success("vector", [])]
        assert await metrics.query(UP, NOW) == []
        first, second = server.forms
        assert (second["path"], second["query"]) == ("/prometheus/api/v1/query", UP.promql)
        assert {**second, "path": ""} == {**first, "path": ""}

    async def test_to_a_login_page_say_what_to_configure(self, server: Scripted, metrics: PrometheusMetrics) -> None:
        server.moved = {"/api/v1/query": (302, "/oauth/start?rd=secret")}
        with pytest.raises(MetricsUnavailable, match=r"/oauth/start, which is not .*PROMETHEUS_URL must be") as caught:
            await metrics.query(UP, NOW)
        assert not isinstance(caught.value, QueryRefused)
        assert "secret" not in str(caught.value)

    async def test_in_circles_end(self, server: Scripted, metrics: PrometheusMetrics) -> None:
        server.moved = {"/api/v1/query": (307, "/api/v1/query")}
        with pytest.raises(MetricsUnavailable, match="too many times"):
            await metrics.query(UP, NOW)
        assert len(server.forms) < 10

    @pytest.mark.parametrize(
        "access", [PrometheusAccess(headers={"Authorization": "x"}), PrometheusAccess(headers={"X-Scope-OrgID": "x"})]
    )
    async def test_to_another_host_are_told_and_get_no_secret(self, server: Scripted, access: PrometheusAccess) -> None:
        elsewhere = server.url.replace("127.0.0.1", "localhost").rstrip("/") + "/p"
        server.moved = {"/api/v1/query": (308, f"{elsewhere}/api/v1/query")}
        metrics = PrometheusMetrics(server.url, access)
        with pytest.raises(MetricsUnavailable, match=f"set INCIDENT_COMMANDER_PROMETHEUS_URL to {elsewhere}/"):
            await metrics.query(UP, NOW)
        await metrics.close()
        assert len(server.forms) == 1


class TestSharedByClusters:
    """Behind one Thanos, Mimir or VictoriaMetrics are the series of many."""

    @pytest.fixture
    async def east(self, server: Scripted) -> AsyncIterator[PrometheusMetrics]:
        found = PrometheusMetrics(server.url, labels={"cluster": "east"})
        yield found
        await found.close()

    async def test_every_query_asks_for_series_of_this_one(self, server: Scripted, east: PrometheusMetrics) -> None:
        server.answers = [success("vector", [{"metric": {}, "value": [1, "1"]}])]
        await east.query(UP, NOW)
        await east.query_range(Query("expression:x", "a / on () b"), NOW, NOW, 15)
        assert [form["query"] for form in server.forms] == [
            'up{job="x",cluster="east"}',
            'a{cluster="east"} / on () b{cluster="east"}',
        ]

    async def test_what_cannot_be_read_is_not_asked(self, server: Scripted, east: PrometheusMetrics) -> None:
        with pytest.raises(QueryRefused, match=r"expression:x: cannot be restricted to this cluster's series: .*a b"):
            await east.query(Query("expression:x", "a b"), NOW)
        assert server.forms == []

    async def test_nothing_is_there_only_where_this_one_is_known(
        self, server: Scripted, east: PrometheusMetrics
    ) -> None:
        nothing, labels = success("vector", []), (200, {"status": "success", "data": ["north", "west"]})
        server.answers = [nothing, labels, nothing, (200, {"status": "success", "data": ["east", "west"]}), nothing]
        with pytest.raises(MetricsUnavailable, match=r"cluster='east'; found north, west\..*_SHARED=false"):
            await east.query(UP, NOW)
        assert await east.query(UP, NOW) == []
        assert await east.query(UP, NOW) == []
        asked = [form["path"].removeprefix("/api/v1/") for form in server.forms]
        assert asked == ["query", "label/cluster/values", "query", "label/cluster/values", "query"]

    def test_a_prometheus_of_one_cluster_lacks_the_labels_that_its_alerts_have(self) -> None:
        def labels(**settings: Any) -> Any:
            found = PrometheusMetrics.of(Settings(cluster_labels={"cluster": "east"}, **settings), "http://p:9090")
            return found._labels

        assert labels() == {"cluster": "east"}
        assert labels(prometheus_shared=False) == {}


class TestLogin:
    async def test_headers_are_sent_and_a_file_of_them_is_read_each_time(
        self, server: Scripted, tmp_path: Path
    ) -> None:
        file = tmp_path / "headers"
        server.answers = [success("vector", [])]
        metrics = PrometheusMetrics(server.url, PrometheusAccess(headers={"X-Scope-OrgID": "a"}, headers_file=file))
        for key in ("one", "two"):
            file.write_text(f"X-Api-Key: {key}\n\nX-More:a, b: c\n")
            await metrics.query(UP, NOW)
        file.write_text("s3cret")
        with pytest.raises(
            MetricsUnavailable, match=r"PROMETHEUS_HEADERS_FILE: line 1 of .* is not a header"
        ) as caught:
            await metrics.query(UP, NOW)
        await metrics.close()
        names = ("X-Scope-OrgID", "X-Api-Key", "X-More")
        assert [[h[name] for name in names] for h in server.headers] == [
            ["a", key, "a, b: c"] for key in ("one", "two")
        ]
        assert "s3cret" not in str(caught.value)

    async def test_a_token_file_is_read_each_time(self, server: Scripted, tmp_path: Path) -> None:
        file = tmp_path / "token"
        server.answers = [success("vector", [])]
        metrics = PrometheusMetrics(server.url, PrometheusAccess(file))
        for token in ("one", "two"):
            file.write_text(token + "\n")
            await metrics.query(UP, NOW)
        await metrics.close()
        assert [h["Authorization"] for h in server.headers] == ["Bearer one", "Bearer two"]

    async def test_a_token_file_that_is_gone_is_named_by_its_setting(self, server: Scripted, tmp_path: Path) -> None:
        metrics = PrometheusMetrics(server.url, PrometheusAccess(tmp_path / "none"))
        with pytest.raises(MetricsUnavailable, match="PROMETHEUS_TOKEN_FILE"):
            await metrics.query(UP, NOW)
        await metrics.close()

    async def test_a_password_in_the_url_is_used_and_never_shown(self, server: Scripted) -> None:
        server.answers = [(400, {"status": "error", "errorType": "x", "error": "y"})]
        metrics = PrometheusMetrics(server.url.replace("http://", "http://me:s3cret@"))
        with pytest.raises(MetricsUnavailable) as caught:
            await metrics.query(UP, NOW)
        await metrics.close()
        assert server.headers[0]["Authorization"].startswith("Basic ")
        assert "s3cret" not in str(caught.value)


@pytest.mark.parametrize("url", ["prometheus:9090", "ftp://x", "http://", ""])
def test_an_address_that_is_none_is_refused_at_the_start(url: str) -> None:
    with pytest.raises(ConfigurationError, match="INCIDENT_COMMANDER_PROMETHEUS_URL"):
        PrometheusMetrics(url)


class TestCertificates:
    """A Prometheus whose certificate is signed by an authority of one's own."""

    async def ask(self, folder: Path, trusted: Path | None) -> list[float]:
        pair = Authority(folder / "pki").issue("prometheus", "prometheus", alternative_names=["IP:127.0.0.1"])
        server_side = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        server_side.load_cert_chain(pair.certificate, pair.key)
        scripted = Scripted()
        scripted.answers = [(200, {"status": "success", "data": {"resultType": "scalar", "result": [1, "7"]}})]
        app = web.Application()
        app.router.add_post("/{path:.*}", scripted.handle)
        server = TestServer(app, scheme="https")
        await server.start_server(ssl=server_side)
        try:
            metrics = PrometheusMetrics(f"https://127.0.0.1:{server.port}", PrometheusAccess(ca_file=trusted))
            try:
                return [value for found in await metrics.query(UP, NOW) for _, value in found.points]
            finally:
                await metrics.close()
        finally:
            await server.close()

    async def test_is_trusted_by_its_ca(self, tmp_path: Path) -> None:
        authority = Authority(tmp_path / "pki").certificate
        assert await self.ask(tmp_path, authority) == [7.0]

    async def test_is_not_trusted_without_it(self, tmp_path: Path) -> None:
        with pytest.raises(MetricsUnavailable, match="certificate"):
            await self.ask(tmp_path, None)

    def test_a_file_that_is_no_certificate_is_named(self, tmp_path: Path) -> None:
        wrong = tmp_path / "ca.pem"
        wrong.write_text("no")
        with pytest.raises(ConfigurationError, match=r"PROMETHEUS_CA_FILE: .*ca.pem"):
            PrometheusMetrics("https://p:9090", PrometheusAccess(ca_file=wrong))
        with pytest.raises(ConfigurationError, match=r"missing\.pem"):
            PrometheusMetrics("https://p:9090", PrometheusAccess(ca_file=tmp_path / "missing.pem"))


async def test_a_failed_lookup_says_that_dns_may_be_broken(monkeypatch):
    async def fail(*_args, **_kwargs):
        raise OSError(None, "Name or service not known")

    monkeypatch.setattr("aiohttp.TCPConnector._resolve_host", fail)
    metrics = PrometheusMetrics("http://localhost:9090")
    with pytest.raises(MetricsUnavailable, match="DNS fails for the operator too"):
        await metrics.query(Query("up", "up"), datetime(2026, 1, 1, tzinfo=UTC))
    await metrics.close()
