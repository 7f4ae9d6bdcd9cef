import type { KeyboardEvent } from "react";
import type { Schemas } from "../api/client";
import { IncidentRow } from "./IncidentRow";
import { useHeldOrder } from "./useHeldOrder";

const COLUMNS = ["Target", "Severity", "Status", "Cause", "Fix", "Claimed by", "Opened"];

function moveFocus(event: KeyboardEvent) {
  const row = (event.target as HTMLElement).closest("tr");
  const next = { ArrowDown: row?.nextElementSibling, ArrowUp: row?.previousElementSibling }[event.key];
  if (!next) return;
  event.preventDefault();
  next.querySelector("a")?.focus();
}

export function IncidentTable({ incidents }: { incidents: Schemas["IncidentSummary"][] }) {
  const { rows, handlers } = useHeldOrder(incidents);
  return (
    <table className="table incident-table" aria-label="Incidents">
      <thead>
        <tr>
          {COLUMNS.map((column) => (
            <th key={column} scope="col">
              {column}
            </th>
          ))}
        </tr>
      </thead>
      <tbody {...handlers} onKeyDown={moveFocus}>
        {rows.map((row) => (
          <IncidentRow key={row.incident.uid} {...row} />
        ))}
      </tbody>
    </table>
  );
}
