/** `npm run docs:site`: builds the manual as a static site with local search. It needs no network, and a dead link fails it. */
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import { build } from "vitepress";
import { stage } from "./stage.ts";

const ROOT = join(import.meta.dirname, "../..");
const SOURCE = join(ROOT, "reports/site-source");
const SITE = join(ROOT, "reports/site");

rmSync(SOURCE, { recursive: true, force: true });
stage(ROOT, SOURCE);
// VitePress reads its configuration from this fixed location.
mkdirSync(join(SOURCE, ".vitepress"));
writeFileSync(
	join(SOURCE, ".vitepress/config.mts"),
	`export { default } from ${JSON.stringify(join(import.meta.dirname, "config.ts"))};\n`,
);
await build(SOURCE, { outDir: SITE });
console.log(`The site is in ${relative(process.cwd(), SITE)}. Serve that folder with any web server.`);
