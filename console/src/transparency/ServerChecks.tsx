import type { Schemas } from "../api/client";
import { Card } from "../design/Card";
import { Empty } from "../design/Empty";
import { capitalize } from "../design/format";
import { Gaps } from "../design/Gaps";
import { Notice } from "../design/Notice";
import { CheckList } from "./CheckList";

const RESULT_TONES = { Verified: "good", Failed: "bad", Incomplete: "warn" } as const;

export function ServerChecks({
  audit: { result, checks, gaps },
  recorded,
}: {
  audit: Schemas["VoteAudit"];
  recorded: boolean;
}) {
  return (
    <Card title={`Certificate, checked ${recorded ? "when recorded" : "on the server"}`}>
      {result === "NoCertificate" ? (
        <Empty title="No certificate">A certificate is issued when a quorum approves a plan.</Empty>
      ) : (
        <>
          <Notice tone={RESULT_TONES[result]}>
            <strong>{result}</strong>
            <p className="small">
              The browser receives a redacted plan, so only the server can compare the plan with the digest that the
              agents signed.
            </p>
          </Notice>
          <CheckList checks={checks.map((check) => ({ ...check, name: capitalize(check.claim) }))} />
        </>
      )}
      <Gaps gaps={gaps} />
    </Card>
  );
}
