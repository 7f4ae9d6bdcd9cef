"""VictoriaLogs: https://docs.victoriametrics.com/victorialogs/querying/."""

import json
from collections.abc import Iterable
from datetime import datetime

from incident_commander._adapters.logs.store import SETTINGS, Convention, HttpLogStore
from incident_commander._core.ports import Driver
from incident_commander._core.ports.log_store import LogQuery, StoredLine
from incident_commander._facts.promql.queries import escape


class VictoriaLogs(HttpLogStore):
    """``ports.LogStore``."""

    async def _search(self, query: LogQuery, names: Convention) -> Iterable[StoredLine]:
        exact = {**self._match, **({names.container: query.container} if query.container else {})}
        form = {
            "query": f'"{escape(names.pod)}":="{escape(query.pod_prefix)}"*' if query.pod_prefix else "*",
            "extra_filters": json.dumps({**exact, names.namespace: query.namespace}),
            "start": query.start.isoformat(),
            "end": query.end.isoformat(),
            "limit": str(query.limit),
        }
        account, _, project = self._options.get("tenant", "0").partition(":")
        body = await self._request(
            "POST", "select/logsql/query", {"AccountID": account, "ProjectID": project or "0"}, data=form
        )
        return [
            StoredLine(
                datetime.fromisoformat(row["_time"]), row.get(names.pod, ""), row.get(names.container, ""), row["_msg"]
            )
            for row in (json.loads(line.decode(errors="replace")) for line in body.splitlines())
        ]


DRIVER = Driver("victorialogs", {**SETTINGS, "tenant": "ACCOUNT:PROJECT"}, VictoriaLogs, VictoriaLogs, ("url",))
