import { Async } from "../design/Async";
import { Card } from "../design/Card";
import { formatNumber } from "../design/format";
import { ConfidenceInterval } from "./ConfidenceInterval";
import { useStatistics } from "./queries";

export function LearningCard() {
  return (
    <Card title="Runbook success rates">
      <Async query={useStatistics()}>
        {({ learning: { runbooks, records } }) =>
          runbooks.length === 0 ? (
            <p className="muted">No Runbook has a recorded result yet.</p>
          ) : (
            <>
              <ul className="divided">
                {runbooks.map((runbook) => (
                  <li key={runbook.name}>
                    <p className="row spread">
                      <strong>{runbook.name}</strong>
                      <ConfidenceInterval accuracy={runbook} />
                    </p>
                    <p className="muted small">
                      {runbook.right} succeeded · {runbook.wrong} failed · {runbook.undone} undone
                    </p>
                  </li>
                ))}
              </ul>
              <p className="muted small">95% confidence intervals. Recorded Incidents: {formatNumber(records)}.</p>
            </>
          )
        }
      </Async>
    </Card>
  );
}
