import type { IncidentRef } from "../api/client";
import { useIncidentPart } from "../api/queries";
import { Async } from "../design/Async";
import { Card } from "../design/Card";
import { Citations } from "../design/Citations";
import { Gaps } from "../design/Gaps";
import { Plot } from "../design/Plot";

export function EvidenceCard({ incident }: { incident: IncidentRef }) {
  return (
    <Card title="Evidence">
      <Async query={useIncidentPart(incident, "evidence")}>
        {({ plots, logs, citations, gaps }) => (
          <>
            {plots.length + logs.length + citations.length === 0 && (
              <p className="muted">No evidence has been collected.</p>
            )}
            {plots.length > 0 && (
              <div className="grid">
                {plots.map((plot, index) => (
                  <Plot key={index} plot={plot} />
                ))}
              </div>
            )}
            {logs.length > 0 && (
              <div className="stack tight">
                <h3>Log lines</h3>
                <ul className="log-lines divided">
                  {logs.map(({ source, text }, index) => (
                    <li key={index}>
                      <p className="muted small">{source}</p>
                      <code>{text}</code>
                    </li>
                  ))}
                </ul>
              </div>
            )}
            {citations.length > 0 && (
              <details open={!plots.length && !logs.length}>
                <summary>Cited facts ({citations.length})</summary>
                <Citations citations={citations} />
              </details>
            )}
            <Gaps gaps={gaps} />
          </>
        )}
      </Async>
    </Card>
  );
}
