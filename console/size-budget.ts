import { gzipSync } from "node:zlib";
import type { Plugin, Rolldown } from "vite";

function collectFiles(bundle: Rolldown.OutputBundle, roots: string[]): Set<string> {
  const names = new Set(roots);
  for (const name of names) {
    const file = bundle[name];
    if (file?.type !== "chunk") continue;
    const { importedCss = [], importedAssets = [] } = file.viteMetadata ?? {};
    for (const dependency of [...file.imports, ...importedCss, ...importedAssets]) names.add(dependency);
  }
  return names;
}

/** Fail the build if a `*Page` module, the shell and their static imports (styles and fonts too) exceed the budget. */
export function sizeBudget(maxGzipBytes: number): Plugin {
  return {
    name: "size-budget",
    writeBundle(_, bundle) {
      const files = Object.values(bundle);
      const chunks = files.filter((file) => file.type === "chunk");
      const shell = ["index.html", ...chunks.filter((chunk) => chunk.isEntry).map((chunk) => chunk.fileName)];
      for (const page of chunks.filter((chunk) => chunk.isEntry || chunk.name.endsWith("Page"))) {
        const names = collectFiles(bundle, [...shell, page.fileName]);
        const bytes = files
          .filter((file) => names.has(file.fileName))
          .reduce((sum, file) => sum + gzipSync(file.type === "chunk" ? file.code : file.source).length, 0);
        const message = `${page.name}: ${Math.ceil(bytes / 1000)} of ${maxGzipBytes / 1000} kB compressed`;
        if (bytes > maxGzipBytes) this.error(`${message}; load large dependencies with import()`);
        this.info(message);
      }
    },
  };
}
