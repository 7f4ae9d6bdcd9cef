"""Answers to questions in an Incident's chat thread."""

from collections.abc import Awaitable, Callable, Mapping

from incident_commander._core.ports import Cluster
from incident_commander._core.ports.chat import Mention
from incident_commander._core.ports.cluster import iter_pages
from incident_commander._core.ports.investigator import Asker, Investigator
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot.citing import redact_and_truncate
from incident_commander._reporting.formatting.investigation import describe_investigation
from incident_commander._reporting.history.audience import redact_for_audience
from incident_commander.api import kinds
from incident_commander.api.incident import Incident
from incident_commander.api.investigation import DEFAULT_QUESTION
from incident_commander.errors import IncidentCommanderError


class Questions:
    """The thread selects the Incident, so a channel learns only about Incidents that were routed to it."""

    def __init__(
        self, cluster: Cluster, investigator: Investigator, load_users: Callable[[], Mapping[tuple[str, str], str]]
    ) -> None:
        self._cluster, self._investigator, self._load_users = cluster, investigator, load_users

    async def answer(self, mention: Mention, post: Callable[[str], Awaitable[None]]) -> str:
        """See ``ports.chat.MentionHandler``."""
        try:
            user = self._load_users().get((mention.chat, mention.person))
            if user is None:
                return f"Not answered: ask an administrator to add {mention.person} to notifications.people."
            incident = await self._find_incident(mention.thread)
            if incident is None:
                return "Not answered: ask in the thread of an Incident that still exists."
            await post("Investigating. This can take up to four minutes.")
            question = mention.text[:1000] or DEFAULT_QUESTION
            transcript = await self._investigator.ask(incident, question, Asker(user), lambda _: None)
        except IncidentCommanderError as error:
            return f"Not answered: {redact_and_truncate(str(error))}"
        lines = describe_investigation(redact_for_audience(transcript.investigation, incident))
        await post("\n".join(f"{label}: {text}" if label else f"    {text}" for label, text in lines))
        return ""

    async def _find_incident(self, thread: str) -> Incident | None:
        async for page in iter_pages(self._cluster, kinds.INCIDENT):
            for stored in page:
                if any(state.get("thread") == thread for state in fields.mapping(stored, "status", "told").values()):
                    return Incident.model_validate(stored)
        return None
