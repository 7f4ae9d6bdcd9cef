import type { Schemas } from "../api/client";
import { Badge } from "../design/Badge";
import { Card } from "../design/Card";
import { Empty } from "../design/Empty";
import { capitalize } from "../design/format";
import { EvidenceDetails } from "./EvidenceDetails";

const ORIGIN_TONES = { rules: "info", user: "plain", model: "warn" } as const;

export function Sources({ sentences }: { sentences: Schemas["SourcedSentence"][] }) {
  return (
    <Card title="Source of each sentence">
      {sentences.length ? (
        <ul className="divided sentence-sources">
          {sentences.map(({ origin, author, text, evidence }, index) => (
            <li key={index}>
              <Badge tone={ORIGIN_TONES[origin]}>{capitalize(origin)}</Badge>
              <div>
                <p>{text}</p>
                <p className="muted small">{author}</p>
                <EvidenceDetails citations={evidence} />
              </div>
            </li>
          ))}
        </ul>
      ) : (
        <Empty title="No statements yet" />
      )}
    </Card>
  );
}
