import { useMutation, useQuery } from "@tanstack/react-query";
import { api, unwrap, type Schemas } from "../api/client";
import { queryClient } from "../api/queries";
import { syncClock } from "../live/clock";
import { scheduleRefresh } from "../live/refresh";

type DemoRequest = Parameters<typeof unwrap<Schemas["DemoState"]>>[0];

async function readState(request: DemoRequest) {
  const state = await unwrap(request);
  const isRunning = !state.paused && !state.idle;
  syncClock(state.now, isRunning ? state.speed : 0);
  // Simulated time outruns the usual polling intervals.
  if (isRunning) scheduleRefresh({ queryKey: ["ops"] });
  return state;
}

export function useDemoState() {
  return useQuery({ queryKey: ["demo"], queryFn: () => readState(api.GET("/api/v1/demo")), refetchInterval: 3000 });
}

export function useDemoCommand() {
  return useMutation({
    mutationFn: readState,
    onSuccess(state) {
      queryClient.setQueryData(["demo"], state);
      scheduleRefresh({});
    },
  });
}
