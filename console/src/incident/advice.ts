import type { Schemas } from "../api/client";

/** Remove a plan's advice to on-call from a message that quotes the plan. The page shows that advice once. */
export function omitAdvice(message: string, plan: Schemas["IncidentDetail"]["plan"]): string {
  return (plan?.steps ?? [])
    .filter(({ verb, summary }) => verb === "None" && summary)
    .reduce((text, { summary }) => text.replace(`; ${summary}`, "").replace(`: ${summary}`, ""), message);
}
