"""Amazon SNS and SES (v2), with the signatures of https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_sigv.html.

The service models of botocore say what requests look like.
"""

import base64
import json
import re
from email import message_from_bytes
from email.policy import default
from pathlib import Path
from urllib.parse import parse_qsl

from aiohttp import web
from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

from tests.unit.adapters.destinations.products.mail import active, attached
from tests.unit.adapters.destinations.products.product import HttpProduct, file

_ID = "AKIAIOSFODNN7EXAMPLE"
_SIGNED = re.compile(r"Credential=\w+/\d{8}/([\w-]+)/([\w-]+)/aws4_request, SignedHeaders=([\w;-]+), Signature=(\w+)")


class Amazon(HttpProduct):
    says_when = False

    def options(self, folder: Path, key: str) -> dict[str, str]:
        credentials = f"[default]\naws_access_key_id = {_ID}\naws_secret_access_key = {key}"
        return {"url": self.url, "credentialsFile": file(folder, credentials)}

    def signed(self, request: web.Request, body: bytes) -> bool:
        region, service, names, signature = _SIGNED.findall(request.headers["Authorization"])[0]
        headers = {name: request.headers[name] for name in names.split(";")}
        copy = AWSRequest(request.method, str(request.url), headers, body)
        copy.context["timestamp"] = request.headers["X-Amz-Date"]
        judge = SigV4Auth(Credentials(_ID, self.key), service, region)
        return bool(judge.signature(judge.string_to_sign(copy, judge.canonical_request(copy)), copy) == signature)


class Sns(Amazon):
    type = "sns"
    topic = "arn:aws:sns:eu-central-1:123456789012:incidents"

    def __init__(self) -> None:
        super().__init__()
        self.published: list[dict[str, str]] = []

    def options(self, folder: Path, key: str) -> dict[str, str]:
        return {**super().options(folder, key), "topic": self.topic}

    def busy(self) -> web.Response:
        return _error("Throttling", 400)

    def answer(self, request: web.Request, body: bytes) -> web.Response:
        if not self.signed(request, body):
            return _error("SignatureDoesNotMatch", 403)
        told = dict(parse_qsl(body.decode()))
        assert (told["Action"], told["TopicArn"]) == ("Publish", self.topic)
        if len(told["Subject"]) >= 100 or not told["Subject"].isprintable() or len(told["Message"].encode()) > 262_144:
            return _error("InvalidParameter", 400)
        self.published.append(told)
        self.read.append(f"{told['Subject']}\n{told['Message']}")
        answer = "<PublishResponse><PublishResult><MessageId>m</MessageId></PublishResult></PublishResponse>"
        return web.Response(text=answer, content_type="text/xml")


class Ses(Amazon):
    type = "ses"

    def options(self, folder: Path, key: str) -> dict[str, str]:
        told = {"region": "eu-central-1", "from": "Incidents <ic@example.com>", "to": "ada@example.com, bo@example.com"}
        return {**super().options(folder, key), **told}

    def busy(self) -> web.Response:
        return web.json_response({"message": "slow down"}, status=429, headers={"x-amzn-ErrorType": "TooManyRequests"})

    def answer(self, request: web.Request, body: bytes) -> web.Response:
        if not self.signed(request, body):
            refused = {"x-amzn-ErrorType": "InvalidSignatureException"}
            return web.json_response({"message": "The request signature"}, status=403, headers=refused)
        assert request.path == "/v2/email/outbound-emails"
        told = json.loads(body)
        assert told["Destination"] == {"ToAddresses": ["ada@example.com", "bo@example.com"]}
        mail = message_from_bytes(base64.b64decode(told["Content"]["Raw"]["Data"]), policy=default)
        self.read.append(f"{mail['Subject']}\n{mail.get_body(('plain',)).get_content()}")  # type: ignore[union-attr]
        self.alive += active(mail)
        self.files += attached(mail)
        return web.json_response({"MessageId": "m-1"})


def _error(code: str, status: int) -> web.Response:
    text = f"<ErrorResponse><Error><Type>Sender</Type><Code>{code}</Code><Message>no</Message></Error></ErrorResponse>"
    return web.Response(text=text, status=status, content_type="text/xml")
