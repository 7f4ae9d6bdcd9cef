"""The kubelet sends its errors with status 200, in place of a log. Only the missing timestamp shows that."""

import pytest

from incident_commander._core.ports.cluster import LOG_START
from incident_commander.errors import LogsUnavailable
from tests.unit.adapters.test_kubernetes_cluster import connect, server  # noqa: F401

LINE = b"2026-01-05T09:50:00.123456789Z starting\n"


@pytest.mark.parametrize("since", [None, LOG_START])
@pytest.mark.parametrize(
    "body",
    [
        b'failed to resolve log path "/var/log/pods/shop_web/web/0.log": no such file or directory',
        b"an error that no release has sent yet\n",
        LINE + b"failed to read the log file: input/output error",
    ],
)
async def test_an_unstamped_response_is_a_lost_log(server, connect, body, since):  # noqa: F811
    server.answers = [(200, body)]
    with pytest.raises(LogsUnavailable, match="shop/p/c: no longer available from the kubelet"):
        await connect().logs("shop", "p", "c", timestamps=True, since=since)


@pytest.mark.parametrize("body", [b"", LINE, b"2026-01-05T10:50:00+01:00 starting\n", LINE + LINE[:7]])
async def test_an_empty_stamped_or_cut_response_is_the_log(server, connect, body):  # noqa: F811
    server.answers = [(200, body)]
    text = await connect().logs("shop", "p", "c", limit_bytes=len(LINE) + 7, timestamps=True, since=LOG_START)
    assert text == body.decode()
