import { useMe } from "../api/queries";
import { Async } from "../design/Async";
import { Shell } from "./Shell";

export function App() {
  return <Async query={useMe()}>{(me) => <Shell me={me} />}</Async>;
}
