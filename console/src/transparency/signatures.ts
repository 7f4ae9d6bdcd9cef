import type { Schemas } from "../api/client";
import { capitalize } from "../design/format";
import type { Check } from "./CheckList";

const PAYLOAD_TYPE = "application/vnd.incidentcommander.statement.v1alpha1+json";

type Audit = Schemas["VoteAudit"];
type Result = Omit<Check, "name">;

interface Envelope {
  payload: string;
  signatures: [{ keyid: string; sig: string }];
}

interface Statement {
  agent: string;
  incidentUid: string;
  body: { round: number; planDigest: string; decision: string };
}

/** Verify each displayed vote against its signed envelope. Quorum and validity periods are the server's checks. */
export function verifyVotes(audit: Audit, incidentUid: string): Promise<Check[]> {
  const voters = audit.votes?.voters.filter((voter) => voter.decision) ?? [];
  return Promise.all(
    voters.map(async (voter) => ({
      name: `${capitalize(voter.agent)}: ${voter.decision}`,
      ...(await verifyVote(voter, audit, incidentUid).catch(describeError)),
    })),
  );
}

async function verifyVote(voter: Schemas["VoterView"], audit: Audit, incidentUid: string): Promise<Result> {
  if (!isSecureContext) return { passed: null, detail: "Browsers verify signatures only over HTTPS or on localhost." };
  const text = audit.envelopes.find(({ agent }) => agent === voter.agent)?.envelope;
  if (!text)
    return { passed: null, detail: "The server withheld the signed vote: it needs redaction or is unreadable." };
  const envelope = JSON.parse(text) as Envelope;
  const [{ keyid, sig }] = envelope.signatures;
  const keyName = keyid.slice(0, 12);
  const key = audit.keys.find(({ agent, keyId }) => agent === voter.agent && keyId === keyid);
  if (!key) return { passed: null, detail: `The server sent no key ${keyName} for this agent.` };

  const payload = decodeBase64(envelope.payload);
  const publicKey = await crypto.subtle.importKey("raw", decodeHex(key.publicKey), "Ed25519", false, ["verify"]);
  if (!(await crypto.subtle.verify("Ed25519", publicKey, decodeBase64(sig), encodeForSigning(payload))))
    return { passed: false, detail: `The signature does not match key ${keyName}.` };

  const statement = JSON.parse(new TextDecoder().decode(payload)) as Statement;
  const mismatch = Object.entries({
    agent: statement.agent === voter.agent,
    Incident: statement.incidentUid === incidentUid,
    round: statement.body.round === audit.votes?.round,
    plan: statement.body.planDigest === audit.votes?.planDigest,
    decision: statement.body.decision === voter.decision,
  }).find(([, matches]) => !matches);
  if (mismatch) return { passed: false, detail: `The signed vote names a different ${mismatch[0]}.` };
  return { passed: true, detail: `Signed with key ${keyName} for this Incident, round and plan.` };
}

function describeError(error: unknown): Result {
  return error instanceof DOMException && error.name === "NotSupportedError"
    ? { passed: null, detail: "This browser does not support Ed25519." }
    : { passed: false, detail: "The signed vote or its key is malformed." };
}

/** Return the DSSE pre-authentication encoding, which is the input to the signature. */
function encodeForSigning(payload: Uint8Array) {
  const header = new TextEncoder().encode(`DSSEv1 ${PAYLOAD_TYPE.length} ${PAYLOAD_TYPE} ${payload.length} `);
  return new Uint8Array([...header, ...payload]);
}

function decodeBase64(text: string) {
  return Uint8Array.from(atob(text), (character) => character.charCodeAt(0));
}

function decodeHex(text: string) {
  return Uint8Array.from(text.match(/../g) ?? [], (pair) => parseInt(pair, 16));
}
