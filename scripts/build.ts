/**
 * Builds the package in `dist/`: the bundle, type declarations, ONNX Runtime, the SBOM and the third-party
 * notices. Then checks that the CLI starts. The package is for this operating system, unless ALTHING_PACK_FOR
 * is `linux` or `darwin`. ALTHING_COMMIT states the commit of sources that name none. Usage: `npm run build`.
 */
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { bundle } from "./bundle.ts";
import { writeDeclarations } from "./package/declarations.ts";
import { takeInventory } from "./package/inventory.ts";
import { NOTICES_FILE, noticesText } from "./package/notices.ts";
import { copyOnnxRuntime } from "./package/onnxRuntime.ts";
import { SBOM_FILE, sbomText } from "./package/sbom.ts";
import { stampBundle } from "./package/stamp.ts";

const root = join(import.meta.dirname, "..");
const dist = join(root, "dist");
const system = process.env.ALTHING_PACK_FOR ?? process.platform;
const VENDORED_RUNTIME = "vendor/onnxruntime-node";

// Start empty, so that deleted sources leave nothing behind.
rmSync(dist, { recursive: true, force: true });
const runtime = copyOnnxRuntime(join(dist, VENDORED_RUNTIME), system);
const [{ sources, copies }] = await Promise.all([
	bundle(dist, `./${VENDORED_RUNTIME}/dist/index.js`),
	writeDeclarations(join(dist, "types")),
]);
stampBundle(dist, root, process.env.ALTHING_COMMIT);

const inventory = takeInventory(root, { sources, copies: [...copies, ...runtime] }, system);
writeFileSync(join(root, SBOM_FILE), sbomText(inventory));
writeFileSync(join(root, NOTICES_FILE), noticesText(inventory));

const { main: run } = await import(pathToFileURL(join(dist, "althing.js")).href);
const exitCode = await run(["--version"]);
if (exitCode !== 0) throw new Error(`The built CLI exited with code ${exitCode} on --version.`);
console.log(
	`build: wrote dist/ for ${system} with ${inventory.components.length} components, and its CLI starts`,
);
