// Serves one of the services over HTTP. Usage: node server.js NAME
const http = require("node:http");
const client = require("prom-client");
const services = require("./services");

const name = process.argv[2];
const { APP_VERSION, BIND_ADDRESS = "0.0.0.0", METRICS_PORT, PORT } = process.env;
const handle = services[name](APP_VERSION);

// The default of 10 ms would wake an idle process 100 times per second.
client.collectDefaultMetrics({ eventLoopMonitoringPrecision: 1000 });
const requests = new client.Counter({ name: "http_requests_total", help: "Requests served.", labelNames: ["code"] });

const server = http.createServer((request, response) => {
  if (request.url !== "/healthz") {
    try {
      handle();
    } catch (error) {
      console.error(`ERROR request failed: ${error.message}`);
      response.statusCode = 500;
    }
    requests.inc({ code: response.statusCode });
  }
  response.end(`${response.statusCode}\n`);
});
server.listen(PORT, BIND_ADDRESS, () => console.log(`${name} ${APP_VERSION} is listening`));

const metricsServer = http.createServer(async (request, response) => {
  try {
    response.setHeader("Content-Type", client.register.contentType);
    response.end(await client.register.metrics());
  } catch (error) {
    response.writeHead(500).end(error.message);
  }
});
metricsServer.listen(METRICS_PORT, BIND_ADDRESS);

process.on("SIGTERM", () => server.close(() => process.exit(0)));
