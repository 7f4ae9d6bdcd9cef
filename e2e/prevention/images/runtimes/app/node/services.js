// The request handlers of the Node.js cases. Each function takes the version and returns a handler.
const { randomInt } = require("node:crypto");
const { EventEmitter } = require("node:events");
const fs = require("node:fs");

const KIB = 1024;
const MIB = 1024 * KIB;

// Returns objects on the JavaScript heap whose size varies around the given mean.
function allocate(meanKibibytes) {
  const length = Math.round((meanKibibytes / 2) * (0.5 + Math.random()));
  return Array.from({ length }, () => new Array(250).fill(0));
}

// Removes the oldest entries of a Map while they are expired or too many, and returns their values.
function evict(entries, maxAgeSeconds, maxEntries) {
  const evicted = [];
  for (const [key, entry] of entries) {
    if (entries.size <= maxEntries && performance.now() - entry.usedAt < maxAgeSeconds * 1000) break;
    entries.delete(key);
    evicted.push(entry);
  }
  return evicted;
}

// Holds a file open for each feed that was read recently.
exports.feeds = () => {
  const files = new Map();
  return () => {
    const feed = randomInt(4000);
    const descriptor = files.get(feed)?.descriptor ?? fs.openSync(__filename);
    files.delete(feed);
    files.set(feed, { descriptor, usedAt: performance.now() });
    for (const file of evict(files, 720, 850)) fs.closeSync(file.descriptor);
  };
};

// Subscribes each request to settings changes. Version 4.2.0 does not unsubscribe.
exports.notifications = (version) => {
  const settings = new EventEmitter().setMaxListeners(0);
  return () => {
    const recipients = allocate(120);
    const listener = () => recipients.reverse();
    settings.on("change", listener);
    if (version !== "4.2.0") settings.off("change", listener);
  };
};

// Reloads the price table periodically and retains every earlier table.
exports.pricing = () => {
  const tables = [];
  const reload = () => tables.push(Buffer.alloc(16 * MIB, tables.length + 1));
  reload();
  setInterval(reload, 70_000);
  return () => tables.at(-1).readUInt8(randomInt(MIB));
};

// Opens a session per request, which expires after ten minutes.
exports.sessions = () => {
  const sessions = new Map();
  let lastId = 0;
  return () => {
    sessions.set(++lastId, { data: allocate(120), usedAt: performance.now() });
    evict(sessions, 600, 720);
  };
};

// Collects payloads outside the JavaScript heap and drops them when a batch is complete.
exports.telemetry = () => {
  let batch = [];
  return () => {
    batch.push(Buffer.alloc(randomInt(150 * KIB, 400 * KIB), 1));
    if (batch.length === 420) {
      console.log(`flushed ${batch.length} payloads`);
      batch = [];
    }
  };
};

// Reads an image's header. Version 1.9.0 returns early for an unmodified image, without closing the file.
exports.thumbnails = (version) => () => {
  const descriptor = fs.openSync(__filename);
  const isModified = Math.random() < 0.03;
  if (version === "1.9.0" && !isModified) return;
  fs.readSync(descriptor, Buffer.alloc(512));
  fs.closeSync(descriptor);
};
