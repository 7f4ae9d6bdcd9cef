"""The rules that release analysis is compared with, evaluated on the same Prometheus."""

import asyncio
from dataclasses import dataclass

from e2e.recovery.traffic.cases import Source
from e2e.recovery.traffic.service import NAME, Service

FLAGGER_INTERVAL_SECONDS = 60
_EVALUATION_SECONDS = 15
_ALERT_FOR_SECONDS = 300


@dataclass(frozen=True)
class Reading:
    """A service's last minute. None means no data. HAProxy has only a moving mean, which also replaces its p99."""

    error_ratio: float | None
    mean_seconds: float | None
    p99_seconds: float | None

    def fails_flagger_check(self) -> bool:
        """Return True below 99 % success, above 500 ms or without data."""
        return self.error_ratio is None or self.p99_seconds is None or self.error_ratio > 0.01 or self.p99_seconds > 0.5

    def breaches_alert(self, normal_seconds: float) -> bool:
        """Return True above 5 % errors or twice the normal latency."""
        return (self.error_ratio or 0) > 0.05 or (self.mean_seconds or 0) > 2 * normal_seconds


def _build_queries(source: Source, namespace: str) -> tuple[str, str, str]:
    def rate(metric: str, matcher: str = "", by: str = "") -> str:
        return f"sum by ({by}) (rate({metric}{{{selector},{matcher}}}[1m]))"

    if source is Source.HAPROXY:
        selector, status = f'proxy="{namespace}_{NAME}_http"', "code"
        requests = "haproxy_backend_http_responses_total"
        mean = p99 = f"haproxy_backend_response_time_average_seconds{{{selector}}}"
    else:
        if source is Source.TRAEFIK:
            selector, status = f'exported_service="{namespace}-{NAME}-80@kubernetes"', "code"
            histogram = "traefik_service_request_duration_seconds"
        else:
            selector, status = f'namespace="{namespace}",http_route="/orders"', "http_response_status_code"
            histogram = "http_server_request_duration_seconds"
        requests = f"{histogram}_count"
        mean = f"{rate(f'{histogram}_sum')} / {rate(requests)}"
        p99 = f"histogram_quantile(0.99, {rate(f'{histogram}_bucket', by='le')})"
    errors = rate(requests, f'{status}=~"5.."')
    return f"({errors} or vector(0)) / {rate(requests)}", mean, p99


async def read_after(service: Service, seconds: float) -> Reading:
    """Wait, then query the service's last minute."""
    await asyncio.sleep(seconds)
    queries = _build_queries(service.case.source, service.namespace)
    return Reading(*await asyncio.gather(*map(service.stack.monitoring.read_value, queries)))


async def wait_for_flagger(service: Service) -> None:
    """Return at the first failed check."""
    while not (reading := await read_after(service, FLAGGER_INTERVAL_SECONDS)).fails_flagger_check():
        pass
    service.stack.say(f"{service.case.name}: Flagger's check failed: {reading}")


async def wait_for_alert(service: Service) -> None:
    """Return when a rule with `for: 5m` would fire, without Alertmanager's delay."""
    breaches = 0
    while breaches <= _ALERT_FOR_SECONDS / _EVALUATION_SECONDS:
        reading = await read_after(service, _EVALUATION_SECONDS)
        breaches = breaches + 1 if reading.breaches_alert(service.case.behaviour.latency) else 0
