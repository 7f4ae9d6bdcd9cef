"""Amazon SNS: a topic, which passes messages on to e-mail, text messages, queues and functions.

https://docs.aws.amazon.com/sns/latest/api/API_Publish.html has the limits.
"""

import re

from incident_commander._adapters import aws
from incident_commander._adapters.destinations import amazon
from incident_commander._adapters.destinations.content import build_content, sanitise_line
from incident_commander._adapters.options import require_option
from incident_commander._core.ports import Driver, Notice, Options
from incident_commander.errors import ConfigurationError

_MAX_SUBJECT_LENGTH = 99
_SETTINGS = {"topic": "the topic's ARN", **aws.SETTINGS}
_ARN = re.compile(r"arn:[a-z-]+:sns:([a-z0-9-]+):\d{12}:[\w-]{1,256}(\.fifo)?", re.ASCII)


class Topic:
    """A ``ports.Destination`` that publishes to an SNS topic."""

    def __init__(self, options: Options) -> None:
        self._options = options

    async def send(self, notice: Notice, key: str, thread: str = "") -> str:
        """Publish the notice. A FIFO topic deduplicates by key and preserves the order within an Incident."""
        topic, region = _parse_topic(self._options)
        notification = build_content(notice)
        attributes = {"event": notice.event, "namespace": notice.namespace, "severity": notice.severity}
        fifo_fields = {"MessageGroupId": notice.uid or key, "MessageDeduplicationId": key} if ".fifo" in topic else {}
        await amazon.call(
            self._options,
            "sns",
            region,
            "publish",
            TopicArn=topic,
            Subject=sanitise_line(notification.verdict, _MAX_SUBJECT_LENGTH),
            Message=notification.text(),
            MessageAttributes={
                name: {"DataType": "String", "StringValue": value} for name, value in attributes.items() if value
            },
            **fifo_fields,
        )
        return ""


def _parse_topic(options: Options) -> tuple[str, str]:
    """Return the topic's ARN and region."""
    match = _ARN.fullmatch(require_option(options, "topic"))
    if match is None:
        raise ConfigurationError(f"topic is {options['topic']!r}, which is not the ARN of an SNS topic")
    return match[0], match[1]


def _validate_options(options: Options) -> None:
    aws.check(options)
    _parse_topic(options)


DRIVER: Driver[Topic] = Driver("sns", _SETTINGS, Topic, _validate_options)
