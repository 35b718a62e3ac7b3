/** What the built programs load before they do anything, and where they keep compiled code. */
import { execFileSync } from "node:child_process";
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { BUILT } from "../../../scripts/builtPackage.ts";

/** Texts of an entry's file and of all that it imports statically. */
function loadedBy(file: string, texts = new Map<string, string>()): Map<string, string> {
	if (texts.has(file)) return texts;
	const text = readFileSync(join(BUILT, "dist", file), "utf8");
	texts.set(file, text);
	for (const [, imported] of text.matchAll(/^(?:import|export) (?:.* from )?"\.\/(.*)";$/gm))
		loadedBy(imported!, texts);
	const script = /"\/(.*\.cjs)"/.exec(text)?.[1];
	return script === undefined ? texts : loadedBy(script, texts);
}

/** Paths of the bundled modules, and names of the imported packages. */
function modulesIn(text: string): string[] {
	return [...text.matchAll(/^\/\/ (\S+)$|^import (?:.* from )?"([^.].*)";$/gm)].map(
		([, path, name]) => (path ?? name)!,
	);
}

const ON_DEMAND =
	/onnxruntime|tensorflow|node-seal|protobufjs|pdfkit|fontkit|nodemailer|@clack|node_modules\/pg\//;

test.each([
	{
		entry: "daemon.js",
		mostKB: 4200,
		has: "node/daemon/daemon.ts",
		lacks: /duckdb|compliance\/assess\.ts|commander|node:http2/,
	},
	{
		entry: "althing.js",
		mostKB: 450,
		has: "node/cli/main.ts",
		lacks: /duckdb|node_modules\/(zod|yaml|libsodium)/,
	},
	{
		entry: "trainingWorker.js",
		mostKB: 700,
		has: "src/jobs/jobCache.ts",
		lacks: /duckdb|libp2p|libsodium|node_modules\/yaml|allTechniques/,
	},
	{ entry: "streamWorker.js", mostKB: 1000, has: "src/data/collect.ts", lacks: /libp2p|libsodium/ },
])("$entry starts without what is heavy and seldom used", ({ entry, mostKB, has, lacks }) => {
	const files = loadedBy(entry);
	const text = [...files.values()].join("\n");
	const modules = modulesIn(text);
	expect(modules).toContain(has);
	expect(modules.filter((name) => ON_DEMAND.test(name) || lacks.test(name))).toEqual([]);
	expect(files.size).toBeLessThanOrEqual(7);
	expect(text.length / 1000).toBeLessThan(mostKB);
	// One such character doubles the memory of a whole file.
	expect(/[\u0100-\uffff].*/.exec(text)?.[0]).toBeUndefined();
});

describe("the compile cache", () => {
	let root: string;
	let folder: string;

	beforeEach(() => {
		root = mkdtempSync(join(tmpdir(), "althing-cache-"));
		folder = join(root, ".compiled");
	});
	afterEach(() => rmSync(root, { recursive: true }));

	/** Where a process keeps it; empty without one. */
	function place(before = ""): string {
		const script = `${before}; require(process.argv[1]).useCompileCache(process.argv[2]);
			require("node:module").getCompileCacheDir() ?? ""`;
		const args = ["-p", script, join(BUILT, "bin/compileCache.mjs"), root];
		return execFileSync(process.execPath, args, { env: {}, encoding: "utf8" }).trim();
	}

	test("lies in the package, closed to others", () => {
		expect(place()).toContain(folder);
		expect(statSync(folder).mode & 0o777).toBe(0o700);
	});

	test("is not used where others can write", () => {
		mkdirSync(folder);
		chmodSync(folder, 0o777);
		expect(place()).toBe("");
	});

	test("is not used through a link", () => {
		symlinkSync(root, folder);
		expect(place()).toBe("");
	});

	test("is not used in another user's package", () => {
		expect(place("process.geteuid = () => process.getuid() + 1")).toBe("");
	});
});
