import { useQuery } from "@tanstack/react-query";
import { api, unwrap } from "../api/client";
import { REFRESH_INTERVAL_MS } from "../api/queries";

const polling = { refetchInterval: REFRESH_INTERVAL_MS };

export function useHealth() {
  return useQuery({ queryKey: ["incidents", "health"], queryFn: () => unwrap(api.GET("/api/v1/health")), ...polling });
}

export function useStatus() {
  return useQuery({ queryKey: ["ops", "status"], queryFn: () => unwrap(api.GET("/api/v1/status")), ...polling });
}

export function useStatistics() {
  return useQuery({
    queryKey: ["ops", "statistics"],
    queryFn: () => unwrap(api.GET("/api/v1/statistics")),
    ...polling,
  });
}

export function useAgents() {
  return useQuery({
    queryKey: ["ops", "agents"],
    queryFn: () => unwrap(api.GET("/api/v1/agents")),
    refetchInterval: 10_000,
  });
}

export function usePolicies() {
  return useQuery({ queryKey: ["policies"], queryFn: () => unwrap(api.GET("/api/v1/policies")), ...polling });
}
