import { useState } from "react";
import { useLocation } from "wouter";
import { api, incidentPath, unwrap, type Schemas } from "../api/client";
import { Dialog } from "../design/Dialog";
import { Field } from "../design/Field";
import { Form, type FormValues } from "../design/Form";
import { useFilters } from "./useFilters";

const KINDS: Schemas["TriggerBody"]["kind"][] = [
  "Deployment",
  "StatefulSet",
  "DaemonSet",
  "Pod",
  "Job",
  "CronJob",
  "Node",
  "Service",
  "PersistentVolumeClaim",
  "HorizontalPodAutoscaler",
];
const SEVERITIES: Schemas["Severity"][] = ["Critical", "Warning", "Info"];

export function TriggerDialog({ onClose }: { onClose: () => void }) {
  const [, navigate] = useLocation();
  const { filters } = useFilters();
  const [kind, setKind] = useState("Deployment");

  async function trigger(values: FormValues) {
    // The API requires a namespace, and ignores it for a Node.
    const body = { namespace: "default", ...values } as Schemas["TriggerBody"];
    navigate(incidentPath(await unwrap(api.POST("/api/v1/incidents/trigger", { body }))));
  }

  return (
    <Dialog title="New Incident" onClose={onClose}>
      <Form submitLabel="Open Incident" onSubmit={trigger} onCancel={onClose}>
        <p className="muted">
          The agents diagnose the object as if an alert had fired. A policy in Auto mode may apply a fix without
          approval.
        </p>
        <div className="grid field-pairs">
          <Field label="Kind">
            <select name="kind" value={kind} onChange={(event) => setKind(event.target.value)}>
              {KINDS.map((option) => (
                <option key={option}>{option}</option>
              ))}
            </select>
          </Field>
          <Field label="Severity">
            <select name="severity" defaultValue="Warning">
              {SEVERITIES.map((option) => (
                <option key={option}>{option}</option>
              ))}
            </select>
          </Field>
          {kind !== "Node" && (
            <Field label="Namespace">
              <input
                name="namespace"
                required
                maxLength={63}
                pattern="[a-z0-9]([\-a-z0-9]*[a-z0-9])?"
                title="Lowercase letters, digits and hyphens"
                autoCapitalize="none"
                defaultValue={filters.namespace ?? ""}
              />
            </Field>
          )}
          <Field label="Name">
            <input
              name="name"
              required
              maxLength={253}
              pattern="[a-z0-9]([\-.a-z0-9]*[a-z0-9])?"
              title="Lowercase letters, digits, dots and hyphens"
              autoCapitalize="none"
              autoComplete="off"
            />
          </Field>
        </div>
        <Field label="Symptom (optional)">
          <textarea name="reason" rows={2} maxLength={1024} />
        </Field>
      </Form>
    </Dialog>
  );
}
