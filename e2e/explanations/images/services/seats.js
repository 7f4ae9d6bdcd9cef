// A seat reservation API and its pricing service on Express. The argument selects one.
const fs = require("fs");
const http = require("http");
const express = require("express");
const metrics = require("prom-client");

const name = process.argv[2];
const pino = require("pino");
const format = { level: (level) => ({ level }) };
const log = pino({ name, level: "debug", base: {}, formatters: format }, pino.destination({ sync: false }));
const app = express();
const labelNames = ["method", "route", "status_code"];
const duration = new metrics.Histogram({ name: "http_request_duration_seconds", help: "Latency", labelNames });
const pick = (limit) => Math.floor(Math.random() * limit);

function getPrice(show) {
  return new Promise((resolve, reject) => {
    const request = http.get(`${process.env.PRICING_URL}/prices/${show}`, { timeout: 2000 }, (response) => {
      response.on("data", (body) => resolve(JSON.parse(body)));
    });
    request.on("timeout", () => request.destroy(new Error("pricing request timed out after 2000ms")));
    request.on("error", reject);
  });
}

function serveSeats() {
  const Redis = require("ioredis");
  const redis = new Redis(process.env.REDIS_URL, { maxRetriesPerRequest: 1 });
  redis.on("error", (err) => log.error({ err }, "redis client error"));
  fs.mkdirSync("/tmp/spool", { recursive: true });

  app.get("/shows/:id", async (request, response) => {
    const price = await getPrice(request.params.id);
    if (pick(4) === 0) log.error({ show: request.params.id }, "missing translation for locale pt-BR");
    response.json({ cents: price.cents, discount: price.offer?.percent, held: await redis.get("held") });
  });
  app.post("/holds", async (request, response) => {
    const hold = await redis.incr("held");
    fs.writeFileSync("/tmp/spool/last-hold", String(hold));
    response.json({ hold });
  });
  app.get("/wallet/:id", (request, response) => response.json(new Date(request.query.expires).toISOString()));
  app.get("/account", (request, response) => {
    log.error({ user: pick(9999) }, "authentication failed: jwt expired");
    response.sendStatus(401);
  });

  setInterval(() => {
    for (let row = 0; row < 100; row++) log.debug({ row, free: pick(40), errors: 0 }, "swept row");
  }, 1000);
  setInterval(() => {
    for (let attempt = 1; attempt <= 15; attempt++) log.error({ attempt }, "partner webhook failed: 429 Too Many Requests");
  }, 75000);
  setInterval(() => {
    const request = http.get("http://analytics.default.svc.cluster.local./batch");
    request.on("error", (err) => log.error({ err }, "analytics flush failed"));
  }, 12000);
}

function servePricing() {
  app.get("/prices/:id", (request, response) => {
    response.json({ cents: 4500, offer: request.params.id % 2 ? undefined : { percent: 10 } });
  });
  setInterval(() => log.error("exchange rate feed: certificate has expired, using cached rates"), 20000);
}

app.get("/healthz", (request, response) => response.send("ok"));
app.get("/metrics", async (request, response) => response.type("text").send(await metrics.register.metrics()));
app.use((request, response, next) => {
  const stop = duration.startTimer();
  response.on("finish", () => {
    const seconds = stop({ method: request.method, route: request.route?.path ?? "", status_code: response.statusCode });
    log.info({ url: request.url, status: response.statusCode, ms: Math.round(seconds * 1000) }, "request completed");
  });
  next();
});
({ seats: serveSeats, pricing: servePricing })[name]();
app.use((err, request, response, next) => {
  log.error({ url: request.url, err }, "request failed");
  response.sendStatus(500);
});
app.listen(8000, () => log.info("listening on 8000"));
process.on("SIGTERM", () => process.exit(0));
