import { useEffect, useState } from "react";
import type { Schemas } from "../api/client";
import { syncClock } from "./clock";
import { scheduleRefresh } from "./refresh";
import { Stream, type Connection } from "./stream";

function applyMessage(message: Schemas["StreamMessage"]) {
  if (message.type === "pong") return syncClock(message.now);
  scheduleRefresh({ queryKey: ["incidents"] });
  if (message.type === "snapshot") return scheduleRefresh({ queryKey: ["incident"] });
  for (const event of message.events) {
    const { namespace, name } = event.type === "upsert" ? event.incident : event;
    scheduleRefresh({ queryKey: ["incident", namespace, name] });
  }
}

/** Keep the Incident queries current while the page is mounted. Call it once per page. */
export function useStream(): Connection {
  const [connection, setConnection] = useState<Connection>({ state: "connecting" });
  useEffect(() => {
    let wasDisconnected = false;
    const stream = new Stream(applyMessage, (next) => {
      const isDisconnected = next.state === "disconnected";
      // The server also closes the stream when the session expires.
      if (isDisconnected) scheduleRefresh({ queryKey: ["me"] });
      else if (wasDisconnected) scheduleRefresh({ type: "active" });
      wasDisconnected = isDisconnected;
      setConnection(next);
    });
    const connect = () => stream.connect();
    connect();
    addEventListener("online", connect);
    return () => {
      removeEventListener("online", connect);
      stream.close();
    };
  }, []);
  return connection;
}
