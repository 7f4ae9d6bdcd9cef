import { useState, type DOMAttributes } from "react";
import type { Schemas } from "../api/client";

type Summary = Schemas["IncidentSummary"];

export interface HeldRow {
  incident: Summary;
  /** Whether the Incident has left the list, and its row only keeps the others in place. */
  isRemoved: boolean;
}

/** Keep rows in place while the list has focus or is under the mouse. Content still updates; new rows go last. */
export function useHeldOrder(items: Summary[]) {
  const [hasFocus, setHasFocus] = useState(false);
  const [hasMouse, setHasMouse] = useState(false);
  const [displayed, setDisplayed] = useState(items);

  const merged = new Map([...(hasFocus || hasMouse ? displayed : []), ...items].map((item) => [item.uid, item]));
  const ordered = [...merged.values()];
  if (ordered.length !== displayed.length || ordered.some((item, index) => item !== displayed[index]))
    setDisplayed(ordered);

  const handlers: DOMAttributes<HTMLElement> = {
    onFocus: () => setHasFocus(true),
    onBlur: (event) => setHasFocus(event.currentTarget.contains(event.relatedTarget)),
    onPointerMove: (event) => setHasMouse(event.pointerType === "mouse"),
    onPointerLeave: () => setHasMouse(false),
  };
  return { rows: ordered.map((incident): HeldRow => ({ incident, isRemoved: !items.includes(incident) })), handlers };
}
