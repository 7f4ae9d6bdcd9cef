"""Every product that keeps audit events: PostgreSQL itself, moto's server where it is faithful, fakes elsewhere.

Each makes a new place for each test, and says how to reach it.
"""

import base64
import itertools
import json
from abc import ABC, abstractmethod
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager, contextmanager
from pathlib import Path
from typing import Any

import asyncpg
import botocore.session
from aiohttp import web
from botocore.validate import ParamValidator
from moto.server import ThreadedMotoServer

from tests.postgresql import serving
from tests.unit.adapters.destinations.products.amazon import Amazon
from tests.units import shared

REGION, ACCOUNT = "eu-central-1", "123456789012"
_numbers = itertools.count()


class Shelf(ABC):
    """One place of its own."""

    type: str
    reads = True

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.name = f"events-{next(_numbers)}"

    @asynccontextmanager
    async def ready(self) -> AsyncIterator[dict[str, str]]:
        """The options of its sink."""
        yield await self.make()

    @abstractmethod
    async def make(self) -> dict[str, str]: ...

    def away(self, options: dict[str, str], nobody: str) -> dict[str, str]:
        """The options of one that is at an address where nobody listens."""
        return {**options, "url": nobody}


class InFile(Shelf):
    type = "file"

    async def make(self) -> dict[str, str]:
        return {"path": str(self.folder / "events.jsonl")}

    def away(self, options: dict[str, str], nobody: str) -> dict[str, str]:
        return {"path": str(self.folder / "not-mounted" / "events.jsonl")}


class InPostgresql(Shelf):
    """As docs/reports.md has its table and its grants."""

    type = "postgresql"

    async def make(self) -> dict[str, str]:
        url: str = shared("PostgreSQL", serving)
        schema, user = self.name.replace("-", "_"), f"writer_{self.name.replace('-', '_')}"
        server = await asyncpg.connect(url)
        await server.execute(f"CREATE SCHEMA {schema}; CREATE ROLE {user} LOGIN; SET search_path = {schema}")
        await server.execute(sql().replace("incident_commander", user))
        await server.execute(f"GRANT USAGE ON SCHEMA {schema} TO {user}")
        await server.close()
        return {"url": url.replace("postgres@", f"{user}@"), "table": f"{schema}.incident_events"}

    def away(self, options: dict[str, str], nobody: str) -> dict[str, str]:
        return {**options, "url": f"{nobody.replace('http', 'postgresql')}/postgres"}


class _Aws(Shelf):
    def client(self, service: str) -> Any:
        return botocore.session.Session().create_client(
            service, REGION, endpoint_url=self.url, aws_access_key_id="test", aws_secret_access_key="test"
        )

    @property
    def url(self) -> str:
        return str(shared("moto", _moto))

    def options(self) -> dict[str, str]:
        credentials = self.folder / "credentials"
        credentials.write_text("[default]\naws_access_key_id = test\naws_secret_access_key = test\n")
        return {"url": self.url, "credentialsFile": str(credentials)}


class InDynamoDb(_Aws):
    type = "dynamodb"

    async def make(self) -> dict[str, str]:
        self.client("dynamodb").create_table(
            TableName=self.name,
            KeySchema=[
                {"AttributeName": "incident", "KeyType": "HASH"},
                {"AttributeName": "number", "KeyType": "RANGE"},
            ],
            AttributeDefinitions=[
                {"AttributeName": "incident", "AttributeType": "S"},
                {"AttributeName": "number", "AttributeType": "N"},
            ],
            BillingMode="PAY_PER_REQUEST",
        )
        return {**self.options(), "table": f"arn:aws:dynamodb:{REGION}:{ACCOUNT}:table/{self.name}"}


class InS3(_Aws):
    type = "s3"

    async def make(self) -> dict[str, str]:
        place = {"LocationConstraint": REGION}
        self.client("s3").create_bucket(
            Bucket=self.name, CreateBucketConfiguration=place, ObjectLockEnabledForBucket=True
        )
        return {**self.options(), "bucket": self.name, "region": REGION, "lockDays": "1"}


class InKinesis(Shelf):
    """Kinesis refuses with the codes of its service model, and requests that do not fit that model."""

    type = "kinesis"
    reads = False

    def __init__(self, folder: Path) -> None:
        super().__init__(folder)
        self.stream = Kinesis()

    @asynccontextmanager
    async def ready(self) -> AsyncIterator[dict[str, str]]:
        async with self.stream.serving():
            yield await self.make()

    async def make(self) -> dict[str, str]:
        return {**self.stream.options(self.folder, self.stream.key), "stream": self.stream.arn}


class Kinesis(Amazon):
    type = "kinesis"
    arn = f"arn:aws:kinesis:{REGION}:{ACCOUNT}:stream/incidents"
    model = botocore.session.Session().get_service_model("kinesis")

    def __init__(self) -> None:
        super().__init__()
        self.records: list[dict[str, Any]] = []
        self.refuses: Iterator[str] = iter(())
        """Codes with which it refuses the next requests; empty: it takes that one."""

    def answer(self, request: web.Request, body: bytes) -> web.Response:
        if not self.signed(request, body):
            return self._error("InvalidSignatureException")
        operation = self.model.operation_model(request.headers["X-Amz-Target"].rpartition(".")[2])
        told = json.loads(body)
        told["Data"] = base64.b64decode(told["Data"])
        if report := ParamValidator().validate(told, operation.input_shape).generate_report():
            return self._error("ValidationException", report)
        assert (operation.name, told["StreamARN"]) == ("PutRecord", self.arn)
        if code := next(self.refuses, ""):
            assert code in {error.name for error in operation.error_shapes}
            return self._error(code)
        told["Sequence"] = str(49_590_338_271_490_256_608 + len(self.records))
        self.records.append(told)
        return web.json_response({"ShardId": "shardId-000000000000", "SequenceNumber": told["Sequence"]})

    def _error(self, code: str, message: str = "no") -> web.Response:
        return web.json_response({"__type": code, "message": message}, status=400)


class BusyS3(Amazon):
    """S3 where somebody else writes the same object at the same time."""

    type = "s3"

    def __init__(self, conflicts: int) -> None:
        super().__init__()
        self.conflicts = conflicts
        self.objects: dict[str, bytes] = {}

    def answer(self, request: web.Request, body: bytes) -> web.Response:
        if request.method == "HEAD":
            return web.Response(status=200 if request.path in self.objects else 404)
        assert (request.method, request.headers["If-None-Match"]) == ("PUT", "*")
        if self.conflicts:
            self.conflicts -= 1
            return web.Response(status=409, text=_S3_ERROR.format("ConditionalRequestConflict"))
        self.objects[request.path] = body
        return web.Response(headers={"ETag": '"e"'})


_S3_ERROR = "<?xml version='1.0' encoding='UTF-8'?>\n<Error><Code>{}</Code><Message>no</Message></Error>"


@contextmanager
def _moto() -> Iterator[str]:
    server = ThreadedMotoServer(ip_address="127.0.0.1", port=0, verbose=False)
    server.start()
    host, port = server.get_host_and_port()
    yield f"http://{host}:{port}"
    server.stop()


def sql() -> str:
    """The table and the grants that the manual gives."""
    page = (Path(__file__).parents[3] / "docs" / "reports.md").read_text()
    return page.split("```sql\n", 1)[1].split("```", 1)[0]


SHELVES: tuple[type[Shelf], ...] = (InFile, InPostgresql, InDynamoDb, InS3, InKinesis)
