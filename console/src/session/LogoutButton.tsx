import { LogOut } from "lucide-react";
import { useState } from "react";
import { Button } from "../design/Button";
import { Dialog } from "../design/Dialog";
import { Form } from "../design/Form";
import { logOut } from "./session";

export function LogoutButton({ user }: { user: string }) {
  const [isOpen, setOpen] = useState(false);
  const close = () => setOpen(false);
  return (
    <>
      <Button variant="ghost" aria-label="Log out" title="Log out" onClick={() => setOpen(true)}>
        <LogOut />
      </Button>
      {isOpen && (
        <Dialog title="Log out" onClose={close}>
          <Form submitLabel="End session" onSubmit={logOut} onCancel={close}>
            <p>
              You are logged in as <strong>{user}</strong>.
            </p>
          </Form>
        </Dialog>
      )}
    </>
  );
}
