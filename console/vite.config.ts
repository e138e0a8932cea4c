import { gzipSync } from "node:zlib";
import { defineConfig, type Plugin } from "vite";

const GZIPPED_BYTES_MAX = 200_000;

/** Fails the build if all files together, fonts included, exceed the budget. */
function sizeBudget(): Plugin {
  return {
    name: "size-budget",
    enforce: "post",
    generateBundle(_, bundle) {
      const sizes = Object.values(bundle).map(
        (file) => gzipSync(file.type === "chunk" ? file.code : file.source).length,
      );
      const total = sizes.reduce((sum, size) => sum + size, 0);
      const summary = `the console is ${total} bytes gzipped; the limit is ${GZIPPED_BYTES_MAX}`;
      if (total > GZIPPED_BYTES_MAX) this.error(summary);
      this.info(summary);
    },
  };
}

// `npm run dev` forwards everything but the page to a running console.
const target = process.env.PREDASTORE_CONSOLE_URL ?? "http://127.0.0.1:7979";

export default defineConfig({
  // Relative URLs work below any path of a reverse proxy.
  base: "./",
  plugins: [sizeBudget()],
  build: {
    target: "es2022",
    // The content security policy allows no data: URLs.
    assetsInlineLimit: 0,
    modulePreload: { polyfill: false },
    reportCompressedSize: false,
  },
  server: { proxy: { "^/(session|v1|s3|zip|share)\\b": { target, changeOrigin: false } } },
});
