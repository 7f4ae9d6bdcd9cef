"""Services that remember. What botocore's models of them do not allow is refused, as by AWS."""

import json
from abc import abstractmethod
from pathlib import Path
from typing import Any

from aiohttp import encode_basic_auth, web

from tests.unit.adapters.destinations.products.product import HttpProduct, file
from tests.unit.adapters.llm.service import Service


class Remembering(Service):
    @abstractmethod
    def has(self, *texts: str) -> None:
        """As if somebody else had put them there."""


class KnowledgeBase(Remembering):
    type = "bedrock-knowledge-base"
    service = "bedrock-agent-runtime"

    def __init__(self) -> None:
        super().__init__()
        self.pages: list[str] = []

    def options(self, folder: Path, key: str) -> dict[str, str]:
        return {**super().options(folder, key), "region": "eu-central-1", "knowledgeBase": "ABCDEFGHIJ"}

    def has(self, *texts: str) -> None:
        self.pages += texts

    def carry_out(self, operation: str, asked: dict[str, Any]) -> dict[str, Any]:
        assert (operation, asked["knowledgeBaseId"]) == ("Retrieve", "ABCDEFGHIJ")
        most = asked["retrievalConfiguration"]["vectorSearchConfiguration"]["numberOfResults"]
        return {
            "retrievalResults": [
                {
                    "content": {"type": "TEXT", "text": text},
                    "location": {"type": "WEB", "webLocation": {"url": f"https://wiki.example/{number}"}},
                    "score": score,
                    "metadata": {"x-amz-bedrock-kb-source-uri": f"https://wiki.example/{number}"},
                }
                for number, (text, score) in enumerate(scored(asked["retrievalQuery"]["text"], self.pages)[:most])
            ]
        }


class AgentCore(Remembering):
    type = "agentcore-memory"
    service = "bedrock-agentcore"
    memory = "incidents-AbCdEf1234"

    def __init__(self) -> None:
        super().__init__()
        self.records: dict[str, tuple[str, str]] = {}
        """Namespace and text, by ID."""

    def options(self, folder: Path, key: str) -> dict[str, str]:
        return {**super().options(folder, key), "region": "eu-central-1", "memory": self.memory}

    def has(self, *texts: str) -> None:
        for text in texts:
            self.records[f"mem-{len(self.records):036}"] = ("/incident-commander/else", text)

    def carry_out(self, operation: str, asked: dict[str, Any]) -> dict[str, Any]:
        assert asked["memoryId"] == self.memory
        if operation == "BatchCreateMemoryRecords":
            done = []
            for one in asked["records"]:
                name = f"mem-{len(self.records):036}"
                self.records[name] = (one["namespaces"][0], one["content"]["text"])
                done.append({"memoryRecordId": name, "status": "SUCCEEDED"})
            return {"successfulRecords": done, "failedRecords": []}
        if operation == "BatchDeleteMemoryRecords":
            gone = [one["memoryRecordId"] for one in asked["records"]]
            for name in gone:
                self.records[name] = ("", "")
            return {
                "successfulRecords": [{"memoryRecordId": n, "status": "SUCCEEDED"} for n in gone],
                "failedRecords": [],
            }
        if operation == "ListMemoryRecords" and "namespacePath" in asked:
            return paged(self._summaries(asked["namespacePath"]), "memoryRecordSummaries", asked)
        by_text = {one["content"]["text"]: one for one in self._summaries(asked["namespacePath"])}
        found = scored(asked["searchCriteria"]["searchQuery"], [*by_text])[: asked["searchCriteria"]["topK"]]
        return {"memoryRecordSummaries": [by_text[text] | {"score": score} for text, score in found]}

    def _summaries(self, path: str) -> list[dict[str, Any]]:
        return [
            {
                "memoryRecordId": name,
                "memoryStrategyId": "none",
                "namespaces": [namespace],
                "createdAt": index,
                "content": {"text": text},
            }
            for index, (name, (namespace, text)) in enumerate(self.records.items())
            if namespace.startswith(path)
        ]


class S3Vectors(Remembering):
    """An index of one dimension, whose key ``text`` is searchable."""

    type = "s3-vectors"
    service = "s3vectors"

    def __init__(self) -> None:
        super().__init__()
        self.vectors: dict[str, dict[str, Any]] = {}

    def options(self, folder: Path, key: str) -> dict[str, str]:
        return {**super().options(folder, key), "region": "eu-central-1", "bucket": "memory", "index": "incidents"}

    def has(self, *texts: str) -> None:
        self.vectors |= {text[:9]: {"text": text} for text in texts}

    def carry_out(self, operation: str, asked: dict[str, Any]) -> dict[str, Any]:
        assert (asked["vectorBucketName"], asked["indexName"]) == ("memory", "incidents")
        if operation == "PutVectors":
            assert all(one["data"] == {"float32": [1.0]} for one in asked["vectors"])
            self.vectors |= {one["key"]: one["metadata"] for one in asked["vectors"]}
            return {}
        if operation == "DeleteVectors":
            for key in asked["keys"]:
                self.vectors.pop(key, None)
            return {}
        if operation == "ListVectors":
            assert asked["returnMetadata"]
            return paged([{"key": key, "metadata": known} for key, known in self.vectors.items()], "vectors", asked)
        [query] = asked["queryTexts"]
        assert (query["metadataKey"], asked["returnMetadata"], asked["returnScores"]) == ("text", True, True)
        keys = {metadata["text"]: key for key, metadata in self.vectors.items()}
        found = [
            {
                "key": keys[text],
                "metadata": self.vectors[keys[text]],
                "scores": {"bm25Scores": [{"metadataKey": "text", "score": 20 * score}]},
            }
            for text, score in scored(query["text"], [*keys])[: asked["topK"]]
        ]
        return {"vectors": found, "distanceMetric": "cosine"}


class OpenSearch(HttpProduct):
    """https://docs.opensearch.org/latest/api-reference/"""

    type = "opensearch"
    service = "OpenSearch"

    def __init__(self) -> None:
        super().__init__()
        self.documents: dict[str, dict[str, Any]] = {}

    def options(self, folder: Path, key: str) -> dict[str, str]:
        return {"url": self.url, "user": "ic", "passwordFile": file(folder, key)}

    def has(self, *texts: str) -> None:
        self.documents |= {text[:9]: {"text": text} for text in texts}

    def busy(self) -> web.Response:
        return web.json_response({"error": "circuit_breaking_exception", "status": 429}, status=429)

    def answer(self, request: web.Request, body: bytes) -> web.Response:
        if request.headers["Authorization"] != encode_basic_auth("ic", self.key):
            return web.Response(status=401, text="Unauthorized")
        if request.path == "/incidents/_search":
            asked = json.loads(body)
            if not self.documents:
                return web.json_response({"error": {"type": "index_not_found_exception"}, "status": 404}, status=404)
            if "query" not in asked:
                assert asked["sort"] == ["_id"]
                names = sorted(name for name in self.documents if [name] > asked.get("search_after", []))[:1]
                hits = [{"_id": name, "_source": self.documents[name], "sort": [name]} for name in names]
                return web.json_response({"hits": {"hits": hits}})
            texts = {source["text"]: (name, source) for name, source in self.documents.items()}
            found = scored(asked["query"]["match"]["text"], [*texts])[: asked["size"]]
            hits = [{"_id": texts[t][0], "_score": 20 * s, "_source": texts[t][1]} for t, s in found]
            return web.json_response({"hits": {"hits": [one for one in hits if one["_score"] >= asked["min_score"]]}})
        assert (request.path, request.headers["Content-Type"]) == ("/incidents/_bulk", "application/x-ndjson")
        lines, items = iter(map(json.loads, body.decode().removesuffix("\n").split("\n"))), []
        for line in lines:
            [(operation, about)] = line.items()
            if operation == "index":
                self.documents[about["_id"]] = next(lines)
            else:
                self.documents.pop(about["_id"], None)
            items.append({operation: {"_id": about["_id"], "status": 200}})
        return web.json_response({"errors": False, "items": items})


def paged(all_: list[dict[str, Any]], member: str, asked: dict[str, Any]) -> dict[str, Any]:
    """One at a time: a page may have fewer than were asked for."""
    at = int(asked.get("nextToken", 0))
    return {member: all_[at : at + 1]} | ({"nextToken": str(at + 1)} if all_[at + 1 :] else {})


def scored(question: str, texts: list[str]) -> list[tuple[str, float]]:
    """By the share of its words: near enough to what a model would say."""
    words = question.lower().split()
    found = [(text, sum(word in text.lower() for word in words) / len(words)) for text in texts]
    return sorted(found, key=lambda one: -one[1])


SERVICES = (KnowledgeBase, AgentCore, S3Vectors, OpenSearch)
WRITTEN = (AgentCore, S3Vectors, OpenSearch)
