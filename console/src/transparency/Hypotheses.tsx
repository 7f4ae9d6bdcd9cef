import type { Schemas } from "../api/client";
import { Card } from "../design/Card";
import { humanize } from "../design/format";
import { Gaps } from "../design/Gaps";
import { Confidence } from "./Confidence";
import { EvidenceDetails } from "./EvidenceDetails";

export function Hypotheses({ incident: { hypotheses, gaps } }: { incident: Schemas["IncidentDetail"] }) {
  return (
    <Card title="Hypotheses">
      {hypotheses.length ? (
        <ol className="divided">
          {hypotheses.map((hypothesis, rank) => (
            <li key={rank} className="stack tight">
              <div>
                <h3>{humanize(hypothesis.cause)}</h3>
                <p className="muted small">
                  {[humanize(hypothesis.certainty ?? ""), hypothesis.object].filter(Boolean).join(" · ")}
                </p>
              </div>
              <Confidence percent={hypothesis.confidence} />
              {hypothesis.caution && <p className="small">Caution: {hypothesis.caution}</p>}
              {hypothesis.remedy && <p className="small">{hypothesis.remedy}</p>}
              <EvidenceDetails citations={hypothesis.evidence} />
            </li>
          ))}
        </ol>
      ) : (
        <p className="muted">No cause has been identified.</p>
      )}
      <Gaps gaps={gaps} />
    </Card>
  );
}
