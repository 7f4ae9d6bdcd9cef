import { Notice } from "../design/Notice";
import { useAgents } from "./queries";

export function AgentNotice() {
  const failing = useAgents().data?.items.filter(({ tone }) => tone === "bad");
  if (!failing?.length) return null;
  return (
    <Notice tone="warn" role="status">
      {failing.map(({ name, state, message }) => (
        <p key={name}>
          <strong>
            Agent {name} is {state.toLowerCase()}.
          </strong>{" "}
          {message}
        </p>
      ))}
    </Notice>
  );
}
