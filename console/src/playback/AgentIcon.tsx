import {
  Bot,
  MessageSquare,
  Radar,
  ShieldBan,
  ShieldCheck,
  Stethoscope,
  TrendingUp,
  Wrench,
  type LucideIcon,
} from "lucide-react";
import "./diagram.css";

const ICONS: Record<string, LucideIcon> = {
  detection: Radar,
  diagnosis: Stethoscope,
  prediction: TrendingUp,
  resolution: Wrench,
  communication: MessageSquare,
  verification: ShieldCheck,
};

export function AgentIcon({ agent }: { agent: { role: string; quarantined: boolean } }) {
  const Icon = agent.quarantined ? ShieldBan : (ICONS[agent.role] ?? Bot);
  return (
    <span className="agent-icon" data-quarantined={agent.quarantined}>
      <Icon />
    </span>
  );
}
