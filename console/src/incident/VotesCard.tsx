import type { Schemas } from "../api/client";
import { Badge } from "../design/Badge";
import { Card } from "../design/Card";
import { StatusItem } from "../design/StatusItem";

const TONES = { Approve: "good", Reject: "bad", Abstain: "warn", Quarantined: "bad", "No vote": "plain" } as const;

export function VotesCard({ votes }: { votes: Schemas["VotesView"] }) {
  return (
    <Card
      title="Votes"
      actions={<Badge tone={votes.decision === "Certified" ? "good" : "plain"}>{votes.decision}</Badge>}
    >
      <p className="muted">{votes.summary}</p>
      <ul className="stack tight">
        {votes.voters.map(({ agent, decision, quarantined, message, reason }) => {
          const status = quarantined ? "Quarantined" : (decision ?? "No vote");
          return (
            <StatusItem key={agent} name={agent} status={status} tone={TONES[status]}>
              {status !== "Approve" && (message || reason)}
            </StatusItem>
          );
        })}
      </ul>
      {votes.earlierRounds.length > 0 && (
        <details>
          <summary>Earlier rounds ({votes.earlierRounds.length})</summary>
          <ul className="divided">
            {votes.earlierRounds.map((round) => (
              <StatusItem key={round.round} name={`Round ${round.round}: ${round.runbook}`} status={round.decision}>
                {round.approvals} for, {round.rejections} against. {round.message}
              </StatusItem>
            ))}
          </ul>
        </details>
      )}
    </Card>
  );
}
