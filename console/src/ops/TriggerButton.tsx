import { Plus } from "lucide-react";
import { useState } from "react";
import { Button } from "../design/Button";
import { TriggerDialog } from "./TriggerDialog";

export function TriggerButton() {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <Button onClick={() => setOpen(true)}>
        <Plus />
        New Incident
      </Button>
      {isOpen && <TriggerDialog onClose={() => setOpen(false)} />}
    </>
  );
}
