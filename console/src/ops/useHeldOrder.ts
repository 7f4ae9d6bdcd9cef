import { useRef, useState, type DOMAttributes } from "react";
import type { Schemas } from "../api/client";

type Summary = Schemas["IncidentSummary"];

const MOUSE_HOLD_MS = 4000;
const MAX_HELD_ROWS = 50;

export interface HeldRow {
  incident: Summary;
  /** Whether the Incident has left the list, and its row only keeps the others in place. */
  isRemoved: boolean;
}

/** Keep rows in place while the list has focus or is under the mouse. Content still updates; new rows go last. */
export function useHeldOrder(items: Summary[]) {
  const [hasFocus, setHasFocus] = useState(false);
  const [hasMouse, setHasMouse] = useState(false);
  const mouseTimer = useRef<number>(undefined);
  const [displayed, setDisplayed] = useState(items);

  const merged = new Map([...(hasFocus || hasMouse ? displayed : []), ...items].map((item) => [item.uid, item]));
  const ordered = [...merged.values()].slice(0, MAX_HELD_ROWS);
  if (ordered.length !== displayed.length || ordered.some((item, index) => item !== displayed[index]))
    setDisplayed(ordered);

  const handlers: DOMAttributes<HTMLElement> = {
    onFocus: () => setHasFocus(true),
    onBlur: (event) => setHasFocus(event.currentTarget.contains(event.relatedTarget)),
    onPointerMove: (event) => {
      setHasMouse(event.pointerType === "mouse");
      // A mouse that merely rests on the list must not keep new Incidents at the bottom.
      clearTimeout(mouseTimer.current);
      mouseTimer.current = window.setTimeout(() => setHasMouse(false), MOUSE_HOLD_MS);
    },
    onPointerLeave: () => setHasMouse(false),
  };
  return { rows: ordered.map((incident): HeldRow => ({ incident, isRemoved: !items.includes(incident) })), handlers };
}
