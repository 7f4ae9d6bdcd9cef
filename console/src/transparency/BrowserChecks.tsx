import { useQuery } from "@tanstack/react-query";
import type { Schemas } from "../api/client";
import { Async } from "../design/Async";
import { Card } from "../design/Card";
import { Empty } from "../design/Empty";
import { Facts } from "../design/Facts";
import { Notice } from "../design/Notice";
import { CheckList } from "./CheckList";
import { verifyVotes } from "./signatures";

export function BrowserChecks({ audit, incidentUid }: { audit: Schemas["VoteAudit"]; incidentUid: string }) {
  const query = useQuery({
    queryKey: ["signatures", incidentUid, audit],
    queryFn: () => verifyVotes(audit, incidentUid),
  });
  const { votes, keys } = audit;
  return (
    <Card title="Signatures, checked in this browser">
      <Async query={query}>
        {(checks) => {
          if (!votes || !checks.length) return <Empty title="No votes to verify" />;
          const verified = checks.filter((check) => check.passed).length;
          const hasFailure = checks.some((check) => check.passed === false);
          return (
            <>
              <Notice tone={hasFailure ? "bad" : verified === checks.length ? "good" : "warn"}>
                <strong>
                  {verified} of {checks.length} votes verified
                </strong>
                <p className="small">
                  The public keys came from this server. To check an Incident without trusting the server, run{" "}
                  <code>incident-commander verify</code>.
                </p>
              </Notice>
              <CheckList checks={checks} />
              <Facts
                items={{ Round: votes.round, Result: votes.summary, "Plan digest": <code>{votes.planDigest}</code> }}
              />
              <details>
                <summary>Ed25519 public keys ({keys.length})</summary>
                <ul className="divided">
                  {keys.map((key, index) => (
                    <li key={index}>
                      <p className="muted small">
                        {key.agent} · {key.keyId.slice(0, 12)}
                      </p>
                      <code>{key.publicKey}</code>
                    </li>
                  ))}
                </ul>
              </details>
            </>
          );
        }}
      </Async>
    </Card>
  );
}
