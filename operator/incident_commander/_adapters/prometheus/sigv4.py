"""Signature Version 4 for Amazon Managed Service for Prometheus, with boto3's default credential chain."""

import functools
import threading
from importlib.util import find_spec
from typing import Any
from urllib.parse import parse_qsl, quote, urlencode, urlsplit

lazy import boto3
lazy from botocore.auth import SigV4Auth
lazy from botocore.awsrequest import AWSRequest
lazy from botocore.exceptions import BotoCoreError, ClientError

from incident_commander.errors import MetricsUnavailable

FORM_HEADERS = {"Content-Type": "application/x-www-form-urlencoded"}
_SESSION_LOCK = threading.Lock()
"""Sessions are not thread-safe. Their credentials are, and refresh themselves."""


def sign_request(region: str, url: str, form: bytes | None = None) -> tuple[str, dict[str, str]]:
    """Sign a GET, or a POST of ``form``, and return the URL and headers to send.

    Blocks while credentials are refreshed. Raises ``MetricsUnavailable`` if there are none.
    """
    if find_spec("boto3") is None:
        raise MetricsUnavailable("SigV4 needs boto3: pip install 'incident-commander[aws]'")

    # botocore signs the query as written, but AWS verifies its canonical form, in which a space is %20 and never +.
    parts = urlsplit(url)
    url = parts._replace(query=urlencode(parse_qsl(parts.query, keep_blank_values=True), quote_via=quote)).geturl()
    request = AWSRequest("GET", url) if form is None else AWSRequest("POST", url, FORM_HEADERS, form)
    try:
        with _SESSION_LOCK:
            credentials = _get_session(region).get_credentials()
        SigV4Auth(credentials and credentials.get_frozen_credentials(), "aps", region).add_auth(request)
    except (BotoCoreError, ClientError, OSError, RuntimeError) as error:
        raise MetricsUnavailable(
            f"cannot sign the request to {parts.hostname}: {error}; "
            "give the ServiceAccount an IAM role, or set AWS_PROFILE on a workstation"
        ) from error
    return url, dict(request.headers)


@functools.cache
def _get_session(region: str) -> Any:
    return boto3.Session(region_name=region)
