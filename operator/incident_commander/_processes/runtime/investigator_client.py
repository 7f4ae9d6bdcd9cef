"""The client of the investigator process. It keeps the spending ledger, which that process cannot write."""

from contextlib import suppress
from decimal import Decimal

import aiohttp
import structlog

from incident_commander._adapters.secret_files import read_secret_file
from incident_commander._adapters.sessions import open_session
from incident_commander._core.ports import Clock, Cluster
from incident_commander._core.ports.investigator import Asker, OnStep
from incident_commander._processes.runtime.language_models import load_limits
from incident_commander._reporting.llm.allowance import compute_allowance
from incident_commander._reporting.llm.budget import Amount, Limits
from incident_commander._reporting.llm.ledger import Ledger
from incident_commander.api.incident import Incident
from incident_commander.api.investigation import AskRequest, Progress, ToolStep, Transcript
from incident_commander.api.statement import Severity
from incident_commander.errors import ClusterError, ConfigurationError, NotAnswered
from incident_commander.settings import Settings

ASK_PATH = "/ask"
_COLLECTION_SECONDS = 60
_MAX_LINE_BYTES = 4 * 1024 * 1024
_log = structlog.get_logger(__name__)


class RemoteInvestigator:
    """``ports.Investigator``. It reserves a whole investigation's budget first, and returns what was not spent."""

    def __init__(
        self,
        settings: Settings,
        ledger: Ledger,
        limits: Limits,
        *,
        may_propose: bool = False,
        is_second_opinion: bool = False,
    ) -> None:
        self._may_propose, self._is_second_opinion = may_propose, is_second_opinion
        self._settings, self._ledger, self._limits = settings, ledger, limits

    async def ask(self, incident: Incident, question: str, asker: Asker | None, on_step: OnStep) -> Transcript:
        """See ``ports.Investigator``."""
        namespace = incident.metadata.namespace or ""
        budget, used = compute_allowance(self._limits, namespace), Amount()
        request = AskRequest(
            namespace=namespace,
            name=incident.metadata.name,
            question=question,
            user=asker.name if asker else None,
            groups=list(asker.groups) if asker else [],
            uid=asker.uid if asker else None,
            extra={key: list(values) for key, values in asker.extra.items()} if asker else None,
            dollars=budget.dollars,
            tokens=budget.tokens,
            may_propose=self._may_propose or None,
            is_second_opinion=self._is_second_opinion or None,
        )

        def record_step(step: ToolStep) -> None:
            nonlocal used
            used = budget  # Model requests follow the first step, and their cost is unknown if the stream breaks.
            on_step(step)

        critical = incident.spec.severity is Severity.CRITICAL
        reservation = await self._ledger.reserve(budget, critical=critical, namespace=namespace)
        try:
            transcript = await self._post(request, record_step)
            used = Amount(Decimal(transcript.investigation.cost), transcript.investigation.tokens)
            return transcript
        except (aiohttp.ClientError, OSError, ValueError) as error:
            raise NotAnswered(f"the investigator is unavailable ({type(error).__name__}); check its pod") from error
        finally:
            with suppress(ClusterError):  # The reservation then remains spent.
                await self._ledger.settle(reservation, used)

    async def _post(self, request: AskRequest, on_step: OnStep) -> Transcript:
        url, token = (self._settings.investigator_url or "").rstrip("/"), self._settings.investigator_token_file
        headers = {"Authorization": f"Bearer {read_secret_file(token)}"} if token else {}
        timeout = aiohttp.ClientTimeout(total=self._settings.investigation_seconds + _COLLECTION_SECONDS, connect=5)
        async with (
            open_session(timeout, headers=headers, read_buffer_bytes=_MAX_LINE_BYTES) as session,
            session.post(url + ASK_PATH, json=request.to_json(), allow_redirects=False) as response,
        ):
            if response.status != 200:
                detail = (await response.content.read(512)).decode(errors="replace")
                raise NotAnswered(f"the investigator responded with {response.status}: {detail}")
            async for line in response.content:
                progress = Progress.model_validate_json(line)
                if progress.error is not None:
                    raise NotAnswered(progress.error)
                if progress.transcript is not None:
                    return progress.transcript
                if progress.step is not None:
                    on_step(progress.step)
        raise NotAnswered("the investigator closed the connection; check its log")


def connect_investigator(settings: Settings, cluster: Cluster, clock: Clock) -> RemoteInvestigator | None:
    """Return a client, or None if the limits are invalid: an optional feature must not stop the process."""
    try:
        limits = load_limits(settings)
    except ConfigurationError as error:
        _log.error("Questions are disabled", problem=str(error))
        return None
    return RemoteInvestigator(settings, Ledger(cluster, clock, settings.namespace, limits), limits)
