"""The scanner process: its loop, probes, metrics and gateway client."""

import asyncio
from functools import partial

import aiohttp
import structlog
from pydantic import ValidationError

from incident_commander._adapters.secret_files import read_secret_file
from incident_commander._adapters.sessions import open_session
from incident_commander._adapters.telemetry.predictions import ScannerMetrics
from incident_commander._adapters.trust import load_shared_tls
from incident_commander._processes.gateway.health import HealthServer
from incident_commander._processes.gateway.predictions import LIMITS_PATH, PREDICTIONS_PATH
from incident_commander._processes.runtime.process import Process
from incident_commander._processes.scanner.config import load_config
from incident_commander._processes.scanner.sampling import SCAN_SECONDS
from incident_commander._processes.scanner.scan import Scanner
from incident_commander.api.limit_lookup import LimitLookup, LimitLookupResult
from incident_commander.api.prediction import PredictedSeries
from incident_commander.errors import ConfigurationError, NotDelivered
from incident_commander.settings import PREFIX, Settings

_TIMEOUT = aiohttp.ClientTimeout(total=10)
_log = structlog.get_logger(__name__)


def add_scanner(process: Process) -> None:
    """Add the scanner. It needs no Lease, because the gateway deduplicates predictions."""
    settings = process.settings
    if process.metrics is None or not settings.scanner_gateway_url:
        raise ConfigurationError(f"the scanner needs {PREFIX}PROMETHEUS_URL and {PREFIX}SCANNER_GATEWAY_URL; set both")
    scanner = Scanner(
        process.metrics,
        process.clock,
        partial(submit_prediction, settings),
        load_config(settings.scanner_file),
        partial(_read_limits, settings),
    )

    async def check_readiness() -> str:
        return "the process is shutting down" if process.stop.is_set() else ""

    async def serve() -> None:
        health = HealthServer(settings.health_bind, process.registry, lambda: "", check_readiness)
        await health.start()
        try:
            async with asyncio.TaskGroup() as tasks:
                scanning = tasks.create_task(_scan_forever(scanner, process))
                await process.stop.wait()
                scanning.cancel()
        finally:
            await health.stop()

    process.serve(serve)


async def _scan_forever(scanner: Scanner, process: Process) -> None:
    metrics = ScannerMetrics(process.registry)
    while True:
        report = await scanner.scan()
        metrics.record(report.statuses, report.queries, len(report.errors))
        metrics.record_runways(report.soonest, process.clock.now().timestamp())
        if report.errors:
            _log.warning("Scan incomplete", problems=report.errors)
        await process.clock.sleep(SCAN_SECONDS)


async def submit_prediction(settings: Settings, series: PredictedSeries) -> None:
    """Post a prediction. Raises ``NotDelivered``."""
    await post_to_gateway(settings, PREDICTIONS_PATH, series.to_json())


async def _read_limits(settings: Settings, lookup: LimitLookup) -> list[float | None]:
    try:
        return LimitLookupResult.model_validate_json(await _post(settings, LIMITS_PATH, lookup.to_json())).limits
    except ValidationError as error:
        raise NotDelivered("the gateway's response has no limits; check the scanner's gateway URL") from error


async def post_to_gateway(settings: Settings, path: str, body: object) -> None:
    """Post a JSON body. Raises ``NotDelivered``."""
    await _post(settings, path, body)


async def _post(settings: Settings, path: str, body: object) -> bytes:
    """Return the gateway's response, rereading the token and certificate because they rotate."""
    url, token = (settings.scanner_gateway_url or "").rstrip("/") + path, settings.scanner_token_file
    try:
        headers = {"Authorization": f"Bearer {read_secret_file(token, allow_empty=True)}"} if token else {}
        async with (
            open_session(_TIMEOUT, tls=load_shared_tls(settings.scanner_ca_file), headers=headers) as session,
            session.post(url, json=body, allow_redirects=False) as response,
        ):
            if response.status != 200:
                detail = (await response.content.read(512)).decode(errors="replace")
                raise NotDelivered(f"the gateway responded with {response.status}: {detail}")
            return await response.read()
    except (aiohttp.ClientError, OSError) as error:
        raise NotDelivered(f"cannot submit to the gateway: {type(error).__name__}: {error}") from error
