import { Link } from "wouter";
import { incidentPath, type Schemas } from "../api/client";
import { Badge } from "../design/Badge";
import { Card } from "../design/Card";
import { capitalize, humanize } from "../design/format";
import { Table } from "../design/Table";
import { ActionRow } from "./ActionRow";
import { Manifest } from "./Manifest";
import { Outages } from "./Outages";

const MAX_EXPANDED_DISAGREEMENTS = 5;

export function NamespaceCard({ score }: { score: Schemas["NamespaceScore"] }) {
  const { namespace, actions, disagreements, policyChange, diagnosesRight, diagnosesWrong, proposers = [] } = score;
  const { switches = [], undeclared = [], outages } = score;
  const ratings = diagnosesRight + diagnosesWrong > 0 && (
    <span className="muted small">
      Rated diagnoses: {diagnosesRight} right, {diagnosesWrong} wrong
    </span>
  );
  return (
    <Card title={namespace} actions={ratings}>
      <div className="divided">
        {outages && <Outages score={outages} />}
        {undeclared.length > 0 && (
          <Table
            label={`Rollbacks in ${namespace} that lacked only the declaration`}
            columns={["Undeclared workload", "Rollbacks", "Pages that safe would save", "Rejected", "Undone", "Failed"]}
            rows={undeclared.map((r) => [r.workload, r.rollbacks, r.pagesSaved, r.rejected, r.undone, r.failed])}
            numeric
          />
        )}
        {actions.map((row) => (
          <ActionRow key={row.action} row={row} />
        ))}
        {proposers.length > 0 && (
          <Table
            label={`Proposed fixes in ${namespace}`}
            columns={["Proposer", "Applied", "Remediated", "Did no harm", "Failed", "Undone"]}
            rows={proposers.map((row) => [row.author, row.applied, row.remediated, row.noHarm, row.failed, row.undone])}
            numeric
          />
        )}
        {switches.length > 0 && (
          <Table
            label={`Switches that delayed or blocked fixes in ${namespace}`}
            columns={["Missing setting", "Fixes blocked", "Fixes delayed"]}
            rows={switches.map((row) => [`${row.setting} (${row.place.toLowerCase()})`, row.blocked, row.delayed])}
            numeric
          />
        )}
        {disagreements.length > 0 && (
          <details open={disagreements.length <= MAX_EXPANDED_DISAGREEMENTS}>
            <summary>Disagreements ({disagreements.length})</summary>
            <ul className="stack tight">
              {disagreements.map(({ name, at, target, action, result, detail, isRetained }) => (
                <li key={name + action} className="disagreement">
                  <div>
                    <Badge tone="warn">{humanize(result)}</Badge>
                  </div>
                  <div>
                    <p>{capitalize(detail) || "No reason was recorded"}</p>
                    <p className="muted small">
                      {[at.slice(0, 10), target, humanize(action)].filter(Boolean).join(" · ")} ·{" "}
                      {isRetained ? <Link href={incidentPath({ namespace, name })}>{name}</Link> : name}
                    </p>
                  </div>
                </li>
              ))}
            </ul>
          </details>
        )}
        {policyChange && (
          <details open={!policyChange.manifest}>
            <summary>Policy change that enables Auto</summary>
            <div className="stack tight">
              {policyChange.notes.map((note) => (
                <p key={note}>{note}</p>
              ))}
              {policyChange.manifest && <Manifest yaml={policyChange.manifest} file={`${namespace}-policy.yaml`} />}
            </div>
          </details>
        )}
      </div>
    </Card>
  );
}
