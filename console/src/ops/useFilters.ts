import { useSearchParams } from "wouter";
import type { IncidentFilters } from "../api/queries";

const FILTER_NAMES = ["state", "namespace", "severity", "phase", "q"] as const;

/** Keep the list's filters in the URL, so that a view can be bookmarked and shared. The server validates them. */
export function useFilters() {
  const [params, setParams] = useSearchParams();
  const entries = FILTER_NAMES.flatMap((name) => (params.get(name) ? [[name, params.get(name)]] : []));
  return {
    filters: Object.fromEntries(entries) as IncidentFilters,
    isFiltered: entries.length > 0,
    clearFilters: () => setParams({}, { replace: true }),
    setFilter(name: (typeof FILTER_NAMES)[number], value: string) {
      const next = new URLSearchParams(location.search);
      if (value) next.set(name, value);
      else next.delete(name);
      setParams(next, { replace: true });
    },
  };
}
