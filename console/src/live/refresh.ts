import type { Query, QueryFilters } from "@tanstack/react-query";
import { queryClient } from "../api/queries";

const MIN_REFRESH_INTERVAL_MS = 750;
const outdated = new Set<Query>();
let timer: number | undefined;

function flush() {
  timer = outdated.size ? window.setTimeout(flush, MIN_REFRESH_INTERVAL_MS) : undefined;
  // A response in flight may predate the change, so its query waits for the next flush.
  for (const query of outdated) {
    if (query.state.fetchStatus !== "idle") continue;
    outdated.delete(query);
    // A hidden tab refetches when it becomes visible.
    void queryClient.invalidateQueries({
      queryKey: query.queryKey,
      exact: true,
      refetchType: document.hidden ? "none" : "active",
    });
  }
}

/** Refetch the matching queries at a bounded rate, so that an alert storm stays within the API's rate limit. */
export function scheduleRefresh(filters: QueryFilters) {
  for (const query of queryClient.getQueryCache().findAll(filters)) outdated.add(query);
  timer ??= window.setTimeout(flush);
}
