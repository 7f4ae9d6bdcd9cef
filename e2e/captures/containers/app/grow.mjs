// A cache that nobody ever empties.
const cache = [];
setInterval(() => {
  cache.push(new Array(2e5).fill(Math.random()));
  console.log(`${new Date().toISOString()} info cache holds ${cache.length} pages`);
}, 200);
