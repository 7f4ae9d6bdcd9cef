import { useState } from "react";
import type { Schemas } from "../api/client";
import { useIncidentPart } from "../api/queries";
import { Async } from "../design/Async";
import { Button } from "../design/Button";
import { Card } from "../design/Card";
import { formatDateTime, formatTime, humanize } from "../design/format";
import { Gaps } from "../design/Gaps";
import { omitAdvice } from "./advice";
import { findPhaseChanges } from "./PhaseTrail";

const USER_EVENTS = ["NoteAdded", "ClosedByUser", "TakenOver", "FixProposed", "FixWithdrawn"];

export function TimelineCard({ incident: { summary, plan } }: { incident: Schemas["IncidentDetail"] }) {
  const [showsAll, setShowsAll] = useState(false);
  const query = useIncidentPart(summary, "timeline");
  const entries = query.data?.items ?? [];
  const keyMoments = new Set([
    entries[0],
    ...findPhaseChanges(entries),
    ...entries.filter(({ reason }) => USER_EVENTS.includes(reason)),
    entries.at(-1),
  ]);
  return (
    <Card
      title="Timeline"
      actions={
        entries.length > keyMoments.size && (
          <Button aria-pressed={showsAll} onClick={() => setShowsAll(!showsAll)}>
            All {entries.length} entries
          </Button>
        )
      }
    >
      <Async query={query}>
        {({ gaps }) => (
          <>
            <ol className="incident-timeline">
              {entries.map(
                (entry, index) =>
                  (showsAll || keyMoments.has(entry)) && (
                    <li key={index} data-tone={keyMoments.has(entry) ? "info" : "plain"}>
                      <time className="muted small" dateTime={entry.at} title={formatDateTime(entry.at)}>
                        {formatTime(entry.at)}
                      </time>
                      <div>
                        <strong>{humanize(entry.reason)}</strong> <span className="muted small">{entry.actor}</span>
                        <p className="muted">{showsAll ? entry.message : omitAdvice(entry.message, plan)}</p>
                      </div>
                    </li>
                  ),
              )}
            </ol>
            <Gaps gaps={gaps} />
          </>
        )}
      </Async>
    </Card>
  );
}
