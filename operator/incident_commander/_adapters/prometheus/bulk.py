"""Long range queries through prometheus-api-client. Calls block, so keep them off the event loop."""

import json
import time
from collections import defaultdict
from collections.abc import Mapping
from datetime import UTC, datetime
from typing import Any

import numpy as np
import requests
from prometheus_api_client.prometheus_connect import PrometheusConnect
from requests.adapters import HTTPAdapter
from urllib3.exceptions import HTTPError, ReadTimeoutError
from yarl import URL

from incident_commander._adapters.prometheus.access import PrometheusAccess
from incident_commander._adapters.prometheus.answers import DENY_PARTIAL_RESPONSE, parse_response
from incident_commander._adapters.prometheus.sigv4 import sign_request
from incident_commander._adapters.proxy import environment_proxy
from incident_commander._core.ports import Query
from incident_commander._facts.forecasting.history import Floats
from incident_commander._facts.promql.selectors import inject_label_matchers
from incident_commander.errors import MetricsUnavailable

_MAX_POINTS_PER_REQUEST = 1000
_MAX_RESPONSE_BYTES = 64 * 1024 * 1024
_CHUNK_BYTES = 65536

Matrix = list[tuple[Mapping[str, str], Floats]]


class BulkPrometheus:
    """A range query client. ``labels`` are added to every selector. Credentials in ``url`` are never displayed."""

    def __init__(
        self,
        url: str,
        access: PrometheusAccess,
        *,
        labels: Mapping[str, str] | None = None,
        timeout_seconds: int = 30,
        max_response_bytes: int = _MAX_RESPONSE_BYTES,
    ) -> None:
        address = URL(url)
        self._base = str(address.with_user(None).with_query(None).with_fragment(None)).rstrip("/")
        self._labels, self._timeout = labels, timeout_seconds
        self._session = requests.Session()
        self._session.trust_env = False
        if address.user:
            self._session.auth = (address.user, address.password or "")
        if proxy := environment_proxy(self._base):
            self._session.proxies = {address.scheme: proxy}
        self._client = PrometheusConnect(self._base, session=self._session, timeout=timeout_seconds)
        # This replaces the retrying transport that the client has just mounted.
        self._session.mount(self._base, _BoundedTransport(self._base, access, max_response_bytes))

    def close(self) -> None:
        """Close the connections."""
        self._session.close()

    def query_range(self, query: Query, start: int, end: int, step_seconds: int) -> Matrix:
        """Run a range query in several requests. Raises ``MetricsUnavailable`` if any fails or is partial."""
        promql = inject_label_matchers(query.promql, self._labels) if self._labels else query.promql
        parts: dict[tuple[tuple[str, str], ...], list[Floats]] = defaultdict(list)
        stride = _MAX_POINTS_PER_REQUEST * step_seconds
        for first in range(start, end + 1, stride):
            for labels, points in self._request(promql, first, min(end, first + stride - step_seconds), step_seconds):
                parts[tuple(sorted(labels.items()))].append(points)
        return [(dict(labels), np.concatenate(points)) for labels, points in parts.items()]

    def _request(self, promql: str, start: int, end: int, step_seconds: int) -> Matrix:
        """Send one Prometheus range query between two Unix times. Raises ``MetricsUnavailable``."""
        start_time, end_time = datetime.fromtimestamp(start, UTC), datetime.fromtimestamp(end, UTC)
        params = {"timeout": f"{self._timeout}s", **DENY_PARTIAL_RESPONSE}
        try:
            rows = self._client.custom_query_range(promql, start_time, end_time, str(step_seconds), params)
            return [_parse_row(row) for row in rows]
        except (requests.Timeout, ReadTimeoutError) as error:
            raise MetricsUnavailable(f"{self._base}: the query timed out after {self._timeout} s") from error
        except (OSError, HTTPError) as error:
            cause: BaseException = error
            while cause.__context__ is not None:
                cause = cause.__context__
            raise MetricsUnavailable(f"{self._base}: {cause}") from error
        except (KeyError, TypeError, ValueError) as error:
            raise MetricsUnavailable(f"{self._base}: malformed response ({error!r})") from error


def parse_matrix(document: bytes) -> Matrix:
    """Parse a saved range query response, its data, its result or one series. Raises ``ValueError`` otherwise."""
    try:
        # Converting each series as it is parsed keeps memory close to the size of the file.
        response = json.loads(
            document, object_hook=lambda item: _parse_row(item) if isinstance(item.get("metric"), dict) else item
        )
        data = response.get("data", response) if isinstance(response, dict) else None
        rows: Matrix = data["result"] if data is not None else [response] if isinstance(response, tuple) else response
        is_matrix = data["resultType"] == "matrix" if data is not None else bool(rows)
        if not is_matrix or not all(isinstance(row, tuple) for row in rows):
            raise ValueError("data.result is not a matrix")
    except (KeyError, TypeError, RecursionError, OverflowError) as error:
        raise ValueError("expected data.result to be a list of series with metric and values") from error
    return rows


def _parse_row(row: Mapping[str, Any]) -> tuple[Mapping[str, str], Floats]:
    points = np.array([(float(at), float(value)) for at, value in row.get("values") or []]).reshape(-1, 2)
    return {name: str(value) for name, value in dict(row["metric"]).items()}, points


class _BoundedTransport(HTTPAdapter):
    """The checks that prometheus-api-client lacks: total time, response size, redirects and partial responses."""

    def __init__(self, base: str, access: PrometheusAccess, max_bytes: int) -> None:
        super().__init__()
        self._base, self._access, self._max_bytes = base, access, max_bytes
        self._tls = access.tls()

    def build_connection_pool_key_attributes(self, *args: Any, **kwargs: Any) -> Any:
        host, pool = super().build_connection_pool_key_attributes(*args, **kwargs)
        return host, {**pool, "ssl_context": self._tls}

    def cert_verify(self, *args: Any, **kwargs: Any) -> None:
        """Leave verification to the TLS context. The default would add public CAs to a configured private one."""

    def send(self, request: requests.PreparedRequest, *args: Any, **kwargs: Any) -> requests.Response:
        deadline = time.monotonic() + kwargs["timeout"]
        request.headers.update(self._access.read_headers())
        if region := self._access.sigv4_region:
            request.url, signature = sign_request(region, str(request.url))
            request.headers.update(signature)
        body = bytearray()
        with super().send(request, *args, **kwargs) as response:
            if response.is_redirect:
                raise MetricsUnavailable(f"{self._base} redirects; use the URL that serves /api/v1/query_range")
            while chunk := response.raw.read1(_CHUNK_BYTES, decode_content=True):
                body += chunk
                if len(body) > self._max_bytes:
                    raise MetricsUnavailable(
                        f"{self._base}: the response exceeds {self._max_bytes} bytes; select fewer series"
                    )
                if time.monotonic() > deadline:
                    raise requests.Timeout
        response._content = bytes(body)
        parse_response(self._base, "range query", response.status_code, response.content)
        if response.status_code != requests.codes.ok:
            raise MetricsUnavailable(f"{self._base}: unexpected HTTP status {response.status_code}")
        return response
