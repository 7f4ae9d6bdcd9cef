import type { Schemas } from "../api/client";
import { Badge } from "../design/Badge";
import { capitalize, humanize } from "../design/format";
import { Notice } from "../design/Notice";
import { AgentIcon } from "../playback/AgentIcon";
import { Confidence } from "./Confidence";
import { EvidenceDetails } from "./EvidenceDetails";

const VOTE_TONES = { Approve: "good", Reject: "bad", Abstain: "warn" } as const;

const DUTIES: Record<string, string> = {
  detection: "Confirms the symptom",
  diagnosis: "Identifies the cause",
  prediction: "Forecasts the impact",
  resolution: "Proposes the plan",
  communication: "Explains the plan and checks the policy",
  verification: "Dry-runs the plan",
};

export function AgentCard({ agent, frames }: { agent: Schemas["AgentReasoning"]; frames: Schemas["Frame"][] }) {
  const quarantine = frames.find((frame) => frame.reason === "AgentQuarantined" && frame.agent === agent.agent);
  const name = capitalize(agent.agent);
  return (
    <section className="card agent-reasoning" aria-label={name}>
      <div className="card-body stack tight">
        <div className="row" data-tone={agent.quarantined ? "bad" : "info"}>
          <AgentIcon agent={agent} />
          <div>
            <h2>{name}</h2>
            <p className="muted small">{DUTIES[agent.role]}</p>
          </div>
          {agent.quarantined && <Badge tone="bad">Quarantined</Badge>}
        </div>
        {quarantine && <Notice tone="bad">{quarantine.message}</Notice>}
        {agent.statement ? <p>{agent.statement}</p> : <p className="muted">No statement on record.</p>}
        {agent.confidence !== null && <Confidence percent={agent.confidence} />}
        <EvidenceDetails citations={agent.evidence} />
      </div>
      <div className="card-body stack tight">
        <p className="row">
          {agent.decision ? (
            <Badge tone={VOTE_TONES[agent.decision]}>Vote: {agent.decision}</Badge>
          ) : (
            <Badge>No vote counted</Badge>
          )}
          <strong className="small">{humanize(agent.voteReason)}</strong>
        </p>
        {agent.voteMessage && <p className="muted small">{agent.voteMessage}</p>}
      </div>
    </section>
  );
}
