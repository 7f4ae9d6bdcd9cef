import createClient from "openapi-fetch";
import type { components, paths } from "./schema";

export type Schemas = components["schemas"];

export interface IncidentRef {
  namespace: string;
  name: string;
}

/** A failed request. The status is 0 if the server did not respond. */
export class ApiError extends Error {
  constructor(
    readonly status: number,
    message: string,
    readonly advice = "",
    readonly reason = "",
  ) {
    super(message);
  }
}

// Longer than the server's own limit, so that its more specific error arrives first.
const REQUEST_TIMEOUT_MS = 35_000;

export const api = createClient<paths>({
  headers: { "Content-Type": "application/json" },
  fetch: (request) => fetch(request, { signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS) }),
});

/** Return the response body, or throw an ApiError. */
export async function unwrap<T>(request: Promise<{ data?: T; error?: unknown; response: Response }>): Promise<T> {
  const { data, error, response } = await request.catch(() => {
    throw new ApiError(0, "The console server did not respond", "Check your connection and that the server is running");
  });
  if (response.ok) return data as T;
  // An error from a proxy has no problem details.
  const problem = (error ?? {}) as Partial<Schemas["ProblemDetails"]>;
  throw new ApiError(
    response.status,
    problem.detail ?? `The server returned HTTP ${response.status}`,
    problem.advice,
    problem.reason,
  );
}

/** Return the path of an Incident's page. */
export function incidentPath({ namespace, name }: IncidentRef): string {
  return `/incidents/${encodeURIComponent(namespace)}/${encodeURIComponent(name)}`;
}
