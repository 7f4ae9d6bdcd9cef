import { CircleAlert, CircleCheck, Info, TriangleAlert } from "lucide-react";

const ICONS = { good: CircleCheck, bad: CircleAlert, warn: TriangleAlert, info: Info, plain: Info };

export type Tone = keyof typeof ICONS;

export function ToneIcon({ tone }: { tone: Tone }) {
  const Icon = ICONS[tone];
  return <Icon className="toned" data-tone={tone} aria-hidden />;
}
