import type { ReactNode } from "react";
import type { Schemas } from "../api/client";
import { Dialog } from "../design/Dialog";
import { Field } from "../design/Field";
import { Form, type FormValues } from "../design/Form";
import { showStops } from "./useStops";
import "./stop.css";

interface Props {
  title: string;
  submitLabel: string;
  effects?: string[];
  send: (reason: string) => Promise<Schemas["StopList"]>;
  onClose: () => void;
  children?: ReactNode;
}

/** The confirmation of a stop or a resume. */
export function StopDialog({ title, submitLabel, effects, send, onClose, children }: Props) {
  async function submit({ reason = "" }: FormValues) {
    await showStops(await send(reason));
    onClose();
  }
  return (
    <Dialog title={title} onClose={onClose}>
      <Form submitLabel={submitLabel} onSubmit={submit} onCancel={onClose}>
        {children}
        {effects && (
          <ul className="stop-effects">
            {effects.map((effect) => (
              <li key={effect}>{effect}</li>
            ))}
          </ul>
        )}
        <Field label="Reason (optional)" hint="Recorded with your name and the time. Other teams can read it.">
          <input name="reason" maxLength={256} autoComplete="off" />
        </Field>
      </Form>
    </Dialog>
  );
}
