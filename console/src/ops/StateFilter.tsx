import { Button } from "../design/Button";
import { useFilters } from "./useFilters";

const STATES = { "": "All", open: "Open", attention: "Attention", finished: "Finished" };

export function StateFilter() {
  const { filters, setFilter } = useFilters();
  return (
    <div className="segments" role="group" aria-label="State">
      {Object.entries(STATES).map(([state, label]) => (
        <Button
          key={state}
          variant="ghost"
          aria-pressed={(filters.state ?? "") === state}
          onClick={() => setFilter("state", state)}
        >
          {label}
        </Button>
      ))}
    </div>
  );
}
