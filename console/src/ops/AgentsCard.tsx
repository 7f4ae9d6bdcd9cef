import { Async } from "../design/Async";
import { Card } from "../design/Card";
import { Empty } from "../design/Empty";
import { Gaps } from "../design/Gaps";
import { AgentTile } from "./AgentTile";
import { useAgents, useStatistics } from "./queries";

export function AgentsCard() {
  const accuracies = useStatistics().data?.learning.agents;
  return (
    <Card title="Agents">
      <Async query={useAgents()}>
        {({ items, gaps }) => (
          <>
            {items.length ? (
              <ul className="grid agent-tiles">
                {items.map((agent) => (
                  <AgentTile
                    key={agent.name}
                    agent={agent}
                    accuracy={accuracies?.find(({ name }) => name === agent.name)}
                  />
                ))}
              </ul>
            ) : (
              <Empty title="No agents are registered">
                Run <code>incident-commander doctor</code>.
              </Empty>
            )}
            <Gaps gaps={gaps} />
          </>
        )}
      </Async>
    </Card>
  );
}
