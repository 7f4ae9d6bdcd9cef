"""Amazon SES: the same e-mails as over SMTP, by Amazon's API.

https://docs.aws.amazon.com/ses/latest/dg/header-fields.html: SES gives each message an ID of its own, and leaves what
it refers to.
"""

from __future__ import annotations

from incident_commander.adapters import aws
from incident_commander.adapters.destinations import amazon
from incident_commander.adapters.destinations.mail import message, people
from incident_commander.adapters.options import required
from incident_commander.ports import Driver, File, Notice, Options

_SETTINGS = {
    "region": "where SES is used, for example eu-central-1",
    "from": "the sender's address, which SES has verified",
    "to": "one address or several, separated by commas or semicolons",
    **aws.SETTINGS,
}


class SesMail:
    """``ports.Destination``."""

    def __init__(self, options: Options) -> None:
        self._options = options

    async def send(self, notice: Notice, key: str, thread: str = "") -> str:
        """See ``ports.Destination``."""
        await self._send(notice, key, None)
        return notice.uid

    async def attach(self, file: File, notice: Notice, key: str, thread: str) -> None:
        """See ``ports.TakesFiles``: a mail that belongs to the others."""
        await self._send(notice, key, file)

    async def _send(self, notice: Notice, key: str, file: File | None) -> None:
        sender, to = people(self._options)
        raw = message(notice, key, sender, to, file).as_bytes()
        recipients = {"ToAddresses": [one.addr_spec for one in to]}
        region = self._options["region"]
        await amazon.call(
            self._options, "sesv2", region, "send_email", Destination=recipients, Content={"Raw": {"Data": raw}}
        )


def _check(options: Options) -> None:
    aws.check(options)
    required(options, "region")
    people(options)


DRIVER: Driver[SesMail] = Driver("ses", _SETTINGS, SesMail, _check)
