import { useQuery } from "@tanstack/react-query";
import { api, unwrap, type Schemas } from "../api/client";
import { queryClient } from "../api/queries";
import { scheduleRefresh } from "../live/refresh";

const queryKey = ["stops"];

export function useStops() {
  return useQuery({ queryKey, queryFn: () => unwrap(api.GET("/api/v1/stops")), refetchInterval: 10_000 });
}

/** Show the state that a stop or resume returned. A poll that started earlier must not overwrite it. */
export async function showStops(stops: Schemas["StopList"]) {
  await queryClient.cancelQueries({ queryKey });
  queryClient.setQueryData(queryKey, stops);
  scheduleRefresh({});
}
