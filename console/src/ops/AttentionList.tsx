import { Link } from "wouter";
import type { Schemas } from "../api/client";
import { useIncidents } from "../api/queries";
import { Async } from "../design/Async";
import { formatNumber } from "../design/format";
import { AttentionItem } from "./AttentionItem";
import { useHeldOrder } from "./useHeldOrder";

const MAX_ITEMS = 6;
const MAX_PAGE_SIZE = 500;
const SEVERITIES = ["Critical", "Warning", "Info"];

type Summary = Schemas["IncidentSummary"];

/** Ongoing outages by severity come first, then other approvals, then the rest by severity. */
function rankUrgency({ isOngoing, severity, approveBy }: Summary): number {
  if (isOngoing) return SEVERITIES.indexOf(severity);
  return SEVERITIES.length + (approveBy ? 0 : 1 + SEVERITIES.indexOf(severity));
}

/** The most urgent Incidents. Among equals, the approvals that expire first precede the newest escalations. */
export function AttentionList() {
  const attention = useIncidents({ state: "attention", limit: MAX_PAGE_SIZE });
  const approvals = useIncidents({ phase: "AwaitingApproval", limit: MAX_PAGE_SIZE }).data?.items ?? [];
  const byDeadline = approvals.toSorted((a, b) => (a.approveBy ?? "").localeCompare(b.approveBy ?? ""));
  const others = attention.data?.items.filter(({ uid }) => !approvals.some((approval) => approval.uid === uid)) ?? [];
  const byUrgency = [...byDeadline, ...others].toSorted((a, b) => rankUrgency(a) - rankUrgency(b));
  const { rows, handlers } = useHeldOrder(byUrgency.slice(0, MAX_ITEMS));
  return (
    <Async query={attention}>
      {({ total }) => (
        <ul className="attention" {...handlers}>
          {rows.map((row) => (
            <AttentionItem key={row.incident.uid} {...row} />
          ))}
          {total > MAX_ITEMS && (
            <li>
              <Link href="/ops?state=attention" onClick={() => document.getElementById("incident-search")?.focus()}>
                Show all {formatNumber(total)}
              </Link>
            </li>
          )}
        </ul>
      )}
    </Async>
  );
}
