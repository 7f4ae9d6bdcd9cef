import { keepPreviousData, MutationCache, QueryCache, QueryClient, useQuery } from "@tanstack/react-query";
import { syncClock } from "../live/clock";
import { api, ApiError, unwrap, type IncidentRef } from "./client";
import type { paths } from "./schema";

export const REFRESH_INTERVAL_MS = 30_000;

/** Return whether an error may clear by itself, so that earlier data can stay on screen. */
export function isTransient(error: Error): boolean {
  return error instanceof ApiError && (error.status === 0 || error.status === 429 || error.status >= 500);
}

export function isUnauthenticated(error: Error | null): error is ApiError {
  return error instanceof ApiError && error.status === 401;
}

function recheckSession(error: Error) {
  // Before the first login there is no session, and refetching would reset the login form.
  if (isUnauthenticated(error) && queryClient.getQueryData(["me"]))
    void queryClient.invalidateQueries({ queryKey: ["me"] }, { cancelRefetch: false });
}

export const queryClient: QueryClient = new QueryClient({
  queryCache: new QueryCache({
    onError: (error, query) => {
      if (query.queryKey[0] !== "me") recheckSession(error);
    },
  }),
  mutationCache: new MutationCache({ onError: recheckSession }),
  defaultOptions: {
    // A console on loopback works while the browser reports that it is offline.
    queries: { networkMode: "always", retry: (failures, error) => failures < 1 && isTransient(error) },
    // The default would queue a decision while offline and send it later.
    mutations: { networkMode: "always" },
  },
});

export function useMe() {
  return useQuery({
    queryKey: ["me"],
    queryFn: async () => {
      const me = await unwrap(api.GET("/api/v1/me"));
      syncClock(me.now);
      return me;
    },
    staleTime: Infinity,
    // Refetching would clear the login form while the user copies a token from another window.
    refetchOnWindowFocus: false,
  });
}

export type IncidentFilters = NonNullable<paths["/api/v1/incidents"]["get"]["parameters"]["query"]>;

export function useIncidents(query: IncidentFilters) {
  return useQuery({
    queryKey: ["incidents", query],
    queryFn: () => unwrap(api.GET("/api/v1/incidents", { params: { query } })),
    placeholderData: keepPreviousData,
    refetchInterval: REFRESH_INTERVAL_MS,
  });
}

export const INCIDENT_ROUTE = "/api/v1/incidents/{namespace}/{name}";

export function useIncident({ namespace, name }: IncidentRef) {
  return useQuery({
    queryKey: ["incident", namespace, name, "detail"],
    queryFn: () => unwrap(api.GET(INCIDENT_ROUTE, { params: { path: { namespace, name } } })),
    // Guards and verification checks change without a stream event.
    refetchInterval: ({ state }) => (state.data?.summary.isOpen ? 5000 : REFRESH_INTERVAL_MS),
  });
}

type Part = "timeline" | "evidence" | "votes" | "similar" | "reasoning" | "playback" | "feedback";
type PartBody<P extends Part> =
  paths[`${typeof INCIDENT_ROUTE}/${P}`]["get"]["responses"][200]["content"]["application/json"];

export function useIncidentPart<P extends Part>({ namespace, name }: IncidentRef, part: P, isPolled = false) {
  const route = `${INCIDENT_ROUTE}/${part as Part}` as const;
  return useQuery({
    queryKey: ["incident", namespace, name, part],
    queryFn: () => unwrap(api.GET(route, { params: { path: { namespace, name } } })) as Promise<PartBody<P>>,
    refetchInterval: isPolled && REFRESH_INTERVAL_MS,
  });
}
