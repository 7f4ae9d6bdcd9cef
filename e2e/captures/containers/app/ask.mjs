// A worker that asks an address each second, and serves /healthz itself.
import http from "node:http";

const url = process.argv[2];
http.createServer((_, answer) => answer.end("ok\n")).listen(8080);
const say = (level, message, more) =>
  console.log(JSON.stringify({ time: new Date().toISOString(), level, message, ...more }));

setInterval(async () => {
  try {
    const answer = await fetch(url, { signal: AbortSignal.timeout(2000) });
    say(answer.ok ? "info" : "error", `GET ${url} answered ${answer.status}`);
  } catch (error) {
    say("error", `GET ${url} failed: ${error.message}`, { code: error.cause?.code, cause: error.cause?.message });
  }
}, 1000);
