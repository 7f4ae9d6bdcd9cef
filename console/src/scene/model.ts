import { Group, MathUtils, QuadraticBezierCurve3, Vector3, type Object3D } from "three";
import type { Tone } from "../design/ToneIcon";
import { type AgentNode, type Diagram, type DiagramNode } from "../playback/diagram";
import type { Parts } from "./Parts";

const AGENT_RADIUS = 5;
const AGENT_ARC_RADIANS = MathUtils.degToRad(240);
const PLATFORM_RADIUS = 6;
const QUARANTINE_RADIUS = 7;
const WORKLOAD_RADIUS = 5;
const WORKLOAD_ARC_RADIANS = MathUtils.degToRad(120);
const INCIDENT_POSITION = new Vector3(0, 1, 0);
const TOKENS: Record<Tone, string> = {
  plain: "--border-strong",
  info: "--accent",
  good: "--good",
  warn: "--warn",
  bad: "--bad",
};

/** The 3D objects of one step. */
export interface Model {
  root: Group;
  /** The object that each node's label follows. */
  anchors: Map<string, Object3D>;
  /** Functions that pose objects for a progress from 0 to 1. */
  animations: ((progress: number) => void)[];
}

/** Build the objects of `diagram`, animated from their state in `previous`. */
export function buildModel(parts: Parts, diagram: Diagram, previous: Diagram): Model {
  const model: Model = { root: new Group(), anchors: new Map(), animations: [] };
  model.root.add(
    parts.createFlat("disc", "--surface-2", PLATFORM_RADIUS),
    ...[AGENT_RADIUS, PLATFORM_RADIUS].map((radius) => parts.createFlat("outline", "--border", radius)),
  );
  addIncident(model, parts, diagram, previous);
  // Agents stand in an arc behind the Incident, and workloads in front of it.
  diagram.agents.forEach((agent, index, { length }) =>
    addAgent(
      model,
      parts,
      agent,
      previous.agents[index] ?? agent,
      getDirection(index, length, -AGENT_ARC_RADIANS).negate(),
    ),
  );
  diagram.workloads.forEach((workload, index, { length }) =>
    addWorkload(model, parts, workload, getDirection(index, length, WORKLOAD_ARC_RADIANS)),
  );
  return model;
}

/** Return one of `count` evenly spaced directions in an arc that faces the camera's initial position. */
function getDirection(index: number, count: number, arc: number): Vector3 {
  return new Vector3().setFromCylindricalCoords(1, ((index + 0.5) / count - 0.5) * arc, 0);
}

function ease(from: number, to: number, progress: number): number {
  return MathUtils.lerp(from, to, MathUtils.smoothstep(progress, 0, 1));
}

function addIncident(model: Model, parts: Parts, diagram: Diagram, previous: Diagram) {
  const core = parts.createSolid("incident", TOKENS[diagram.incident.tone]);
  core.position.copy(INCIDENT_POSITION);
  model.root.add(core);
  model.animations.push((progress) => (core.rotation.y = ease(0, Math.PI, progress)));
  for (let index = 0; index < diagram.quorum; index++)
    model.root.add(parts.createSegment(index, diagram.quorum, TOKENS[index < diagram.approvals ? "good" : "plain"]));
  if (!diagram.certified) return;
  const seal = parts.createFlat("outline", TOKENS.good).translateY(0.02);
  model.root.add(seal);
  model.animations.push((progress) =>
    seal.scale.setScalar(ease(previous.certified ? PLATFORM_RADIUS : 2, PLATFORM_RADIUS, progress)).setY(1),
  );
}

function addPedestal(model: Model, parts: Parts, node: DiagramNode, body: Object3D): Group {
  const pedestal = new Group().add(
    body,
    parts.createFlat("disc", "--surface", 0.75),
    parts.createFlat("rim", TOKENS[node.tone], 0.75),
  );
  model.root.add(pedestal);
  model.anchors.set(node.id, body);
  return pedestal;
}

function addAgent(model: Model, parts: Parts, agent: AgentNode, previous: AgentNode, direction: Vector3) {
  const token = TOKENS[agent.tone];
  const pedestal = addPedestal(model, parts, agent, parts.createSolid("agent", token).translateY(0.8));
  const getRadius = ({ quarantined }: AgentNode) => (quarantined ? QUARANTINE_RADIUS : AGENT_RADIUS);
  model.animations.push((progress) =>
    pedestal.position
      .copy(direction)
      .setLength(ease(getRadius(previous), getRadius(agent), progress))
      .setY(0.12),
  );
  if (agent.quarantined) {
    pedestal.add(parts.createCage(token));
    return;
  }
  const origin = direction.clone().setLength(AGENT_RADIUS).setY(0.92);
  if (agent.tone !== "plain") model.root.add(parts.createLink(origin, INCIDENT_POSITION, token));
  if (agent.active) addStatement(model, parts, origin, token);
}

/** Add a dot with a trail, which flies from an agent into the Incident. */
function addStatement(model: Model, parts: Parts, origin: Vector3, token: string) {
  const path = new QuadraticBezierCurve3(origin, origin.clone().multiplyScalar(0.5).setY(4), INCIDENT_POSITION);
  for (const delay of [0, 0.05, 0.1, 0.15]) {
    const dot = parts.createFlat("statement", token);
    dot.scale.setScalar(1 - 4 * delay);
    model.root.add(dot);
    model.animations.push((progress) =>
      path.getPoint(MathUtils.smoothstep(progress, delay, 0.85 + delay), dot.position),
    );
  }
}

function addWorkload(model: Model, parts: Parts, workload: DiagramNode, direction: Vector3) {
  const token = TOKENS[workload.tone];
  const { position } = addPedestal(model, parts, workload, parts.createSolid("workload", token).translateY(0.42));
  position.copy(direction).setLength(WORKLOAD_RADIUS).setY(0.08);
  model.root.add(parts.createLink(position, position.clone().setLength(2.1), token));
}
