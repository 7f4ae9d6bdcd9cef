"""Amazon SES: the same e-mails as over SMTP, sent through the AWS API.

SES replaces Message-ID but preserves References: https://docs.aws.amazon.com/ses/latest/dg/header-fields.html
"""

from incident_commander._adapters import aws
from incident_commander._adapters.destinations import amazon
from incident_commander._adapters.destinations.mail import build_message, parse_sender_and_recipients
from incident_commander._adapters.options import require_option
from incident_commander._core.ports import Driver, File, Notice, Options

_SETTINGS = {
    "region": "the AWS region, for example eu-central-1",
    "from": "the sender's address, which SES has verified",
    "to": "one address or several, separated by commas or semicolons",
    **aws.SETTINGS,
}


class SesMail:
    """A ``ports.Destination`` that sends e-mail through SES."""

    def __init__(self, options: Options) -> None:
        self._options = options

    async def send(self, notice: Notice, key: str, thread: str = "") -> str:
        """E-mail a notification through Amazon SES and return the Incident's UID as the thread ID."""
        await self._send(notice, key, None)
        return notice.uid

    async def attach(self, file: File, notice: Notice, key: str, thread: str) -> None:
        """Send the file in the Incident's e-mail thread. See ``ports.TakesFiles``."""
        await self._send(notice, key, file)

    async def _send(self, notice: Notice, key: str, file: File | None) -> None:
        sender, to = parse_sender_and_recipients(self._options)
        raw = build_message(notice, key, sender, to, file).as_bytes()
        recipients = {"ToAddresses": [address.addr_spec for address in to]}
        region = self._options["region"]
        await amazon.call(
            self._options, "sesv2", region, "send_email", Destination=recipients, Content={"Raw": {"Data": raw}}
        )


def _validate_options(options: Options) -> None:
    aws.check(options)
    require_option(options, "region")
    parse_sender_and_recipients(options)


DRIVER: Driver[SesMail] = Driver("ses", _SETTINGS, SesMail, _validate_options)
