// A gateway: passes /NAME/... on to the address in NAME_URL.
import http from "node:http";

http
  .createServer((request, answer) => {
    if (request.url === "/healthz") return answer.end("ok\n");
    const to = process.env[`${request.url.split("/")[1].toUpperCase()}_URL`];
    http
      .get(to + request.url, (found) => {
        console.log(`${new Date().toISOString()} ${request.method} ${request.url} ${found.statusCode}`);
        answer.writeHead(found.statusCode);
        found.pipe(answer);
      })
      .on("error", (error) => {
        console.log(`${new Date().toISOString()} ${request.method} ${request.url} 502 ${error.message}`);
        answer.writeHead(502).end();
      });
  })
  .listen(8080);
