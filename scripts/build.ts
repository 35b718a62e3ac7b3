/**
 * Builds the package in `dist/`: the bundle, type declarations, and a copy of ONNX Runtime without its
 * install script, which would download GPU libraries. Then checks that the CLI starts. Usage: `npm run
 * build`.
 */
import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { bundle } from "./bundle.ts";

const root = join(import.meta.dirname, "..");
const dist = join(root, "dist");
const runtime = join(root, "node_modules/onnxruntime-node");
const VENDORED_RUNTIME = "./vendor/onnxruntime-node/dist/index.js";

// Start empty, so that deleted sources leave nothing behind.
rmSync(dist, { recursive: true, force: true });
await bundle(dist, VENDORED_RUNTIME);

const declarations = spawnSync(
	process.execPath,
	[join(root, "node_modules/typescript/bin/tsc"), "-p", "tsconfig.build.json"],
	{ cwd: root, stdio: "inherit" },
);
if (declarations.status !== 0) process.exit(declarations.status ?? 1);

const vendored = join(dist, "vendor/onnxruntime-node");
mkdirSync(vendored, { recursive: true });
for (const part of ["dist", "bin", "README.md"])
	cpSync(join(runtime, part), join(vendored, part), { recursive: true });
// A duplicate library, and GPU shader compilers.
for (const unused of [
	"darwin/arm64/libonnxruntime.1.30.0.dylib",
	"win32/x64/dxcompiler.dll",
	"win32/arm64/dxcompiler.dll",
])
	rmSync(join(vendored, "bin/napi-v6", unused), { force: true });
const { name, version, license, main, repository } = JSON.parse(
	readFileSync(join(runtime, "package.json"), "utf8"),
);
writeFileSync(
	join(vendored, "package.json"),
	JSON.stringify({ name, version, license, main, repository }, undefined, "\t"),
);

const built = (path: string) => pathToFileURL(join(dist, path)).href;
const { main: run } = await import(built("althing.js"));
const exitCode = await run(["--version"]);
if (exitCode !== 0) throw new Error(`The built CLI exited with code ${exitCode} on --version.`);
console.log("build: wrote dist/, and its CLI starts");
