"""An AWS account on loopback: moto, plus the guardrail, Pod Identity and S3 metrics APIs that moto lacks."""

import json
import logging
import re
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from moto.server import DomainDispatcherApplication, create_backend_app
from werkzeug import Request, Response
from werkzeug.serving import make_server

REGION, REPLICA_REGION, ACCOUNT = "eu-central-1", "eu-west-1", "123456789012"


class Account:
    """A WSGI application."""

    url = ""

    def __init__(self) -> None:
        self._moto = DomainDispatcherApplication(create_backend_app)
        self._bucket_metrics = b""
        self.guardrail: dict[str, Any] = {}
        self.associations: dict[str, dict[str, Any]] = {}

    def __call__(self, environ: dict[str, Any], start_response: Any) -> Any:
        request = Request(environ)
        if "metrics" in request.args:
            self._bucket_metrics = request.get_data() or self._bucket_metrics
            return Response(self._bucket_metrics, content_type="application/xml")(environ, start_response)
        if "guardrail" in request.path or request.path == "/listTagsForResource":
            body = self._handle_guardrail(request)
        elif "pod-identity-associations" in request.path:
            body = self._handle_association(request)
        else:
            return self._moto(environ, start_response)
        return Response(json.dumps(body), content_type="application/json")(environ, start_response)

    def _handle_guardrail(self, request: Request) -> dict[str, Any]:
        if request.path == "/guardrails":
            # Responses name each field like the request, without the suffix Config.
            self.guardrail = json.loads(re.sub(r'Config":', '":', request.get_data(as_text=True))) | {
                "guardrailId": "abc123",
                "guardrailArn": f"arn:aws:bedrock:{REGION}:{ACCOUNT}:guardrail/abc123",
                "status": "READY",
                "createdAt": "2026-01-01T00:00:00Z",
                "updatedAt": "2026-01-01T00:00:00Z",
            }
            return self.guardrail | {"version": "DRAFT"}
        version = "1" if request.method == "POST" else request.args.get("guardrailVersion", "DRAFT")
        return self.guardrail | {"version": version} | ({} if version == "DRAFT" else {"description": None})

    def _handle_association(self, request: Request) -> dict[str, Any]:
        name = request.json["serviceAccount"] if request.method == "POST" else request.path.rpartition("/")[2]
        if request.method == "POST":
            cluster = request.path.split("/")[2]
            arn = f"arn:aws:eks:{REGION}:{ACCOUNT}:podidentityassociation/{cluster}/{name}"
            identifiers = {"associationId": name, "associationArn": arn, "clusterName": cluster}
            self.associations[name] = {"tags": {}} | request.json | identifiers
        return {"association": self.associations[name]}


@contextmanager
def serve_account() -> Iterator[Account]:
    logging.getLogger("werkzeug").setLevel(logging.ERROR)
    account = Account()
    with make_server("127.0.0.1", 0, account, threaded=True) as server:
        account.url = f"http://127.0.0.1:{server.port}"
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield account
        finally:
            server.shutdown()
