import { useState } from "react";
import type { IncidentRef } from "../api/client";
import { useIncidentPart } from "../api/queries";
import { Async } from "../design/Async";
import { Button } from "../design/Button";
import { Card } from "../design/Card";
import { formatDateTime, formatTime, humanize } from "../design/format";
import { Gaps } from "../design/Gaps";

export function TimelineCard({ incident }: { incident: IncidentRef }) {
  const [phasesOnly, setPhasesOnly] = useState(false);
  return (
    <Card
      title="Timeline"
      actions={
        <Button variant="ghost" aria-pressed={phasesOnly} onClick={() => setPhasesOnly(!phasesOnly)}>
          Phase changes only
        </Button>
      }
    >
      <Async query={useIncidentPart(incident, "timeline")}>
        {({ items, gaps }) => (
          <>
            <ol className="incident-timeline">
              {items.map(({ at, actor, reason, message, phase }, index) => {
                const isPhaseChange = phase !== null && phase !== items[index - 1]?.phase;
                return (
                  (isPhaseChange || !phasesOnly) && (
                    <li key={index} data-tone={isPhaseChange ? "info" : "plain"}>
                      <time className="muted small" dateTime={at} title={formatDateTime(at)}>
                        {formatTime(at)}
                      </time>
                      <div>
                        <strong>{humanize(reason)}</strong> <span className="muted small">{actor}</span>
                        <p className="muted">{message}</p>
                      </div>
                    </li>
                  )
                );
              })}
            </ol>
            <Gaps gaps={gaps} />
          </>
        )}
      </Async>
    </Card>
  );
}
