import { BASE_PATH, incidentPath, type Schemas } from "../api/client";
import { useMe } from "../api/queries";
import { Card } from "../design/Card";
import { Facts } from "../design/Facts";
import { capitalize, formatDateTime, formatDuration } from "../design/format";
import { SeverityBadge } from "./badges";

const REPORT_FORMATS = ["HTML", "Markdown", "JSON"];

export function DetailsCard({ incident }: { incident: Schemas["IncidentDetail"] }) {
  const { summary, snooze, policy, mode, description, recovery } = incident;
  const formats = useMe().data?.supportsPdf ? ["PDF", ...REPORT_FORMATS] : REPORT_FORMATS;
  return (
    <Card title="Details">
      {description && <p>{capitalize(description)}</p>}
      <Facts
        items={{
          Severity: <SeverityBadge incident={summary} />,
          Opened: summary.openedAt && formatDateTime(summary.openedAt),
          Finished: summary.finishedAt && formatDateTime(summary.finishedAt),
          Recovery:
            recovery &&
            (recovery.secondsFromOnset > recovery.secondsFromAlert
              ? `${formatDuration(recovery.secondsFromOnset)} from onset, `
              : "") + `${formatDuration(recovery.secondsFromAlert)} from the alert`,
          Owner: summary.claimedBy ? `Claimed by ${summary.claimedBy}` : "Unclaimed",
          Snooze: snooze && `Until ${formatDateTime(snooze.until)}, by ${snooze.by}`,
          Policy: policy,
          Mode: mode,
          Report: (
            <span className="row">
              {formats.map((format) => (
                <a
                  key={format}
                  download
                  href={`${BASE_PATH}/api/v1${incidentPath(summary)}/report?format=${format.toLowerCase()}`}
                >
                  {format}
                </a>
              ))}
            </span>
          ),
        }}
      />
    </Card>
  );
}
