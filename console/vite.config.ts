import { defineConfig } from "vite";
import { sizeBudget } from "./size-budget.ts";

export default defineConfig({
  // The server may be behind a path prefix.
  base: "./",
  plugins: [sizeBudget(200_000)],
  build: {
    outDir: "../operator/incident_commander/_processes/console/static",
    emptyOutDir: true,
    license: { fileName: "licenses.txt" },
    // Libraries mark modules with "use client", which matters only for server rendering.
    rolldownOptions: { checks: { moduleLevelDirective: false } },
    reportCompressedSize: false,
    // The 3D view exceeds the default limit, but loads only on demand.
    chunkSizeWarningLimit: 800,
  },
});
