/** What the built programs load before they do anything, and where they keep compiled code. */
import { execFileSync } from "node:child_process";
import {
	chmodSync,
	mkdirSync,
	mkdtempSync,
	readdirSync,
	readFileSync,
	rmSync,
	statSync,
	symlinkSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { BUILT } from "#scripts/builtPackage.ts";

/** Texts of an entry's file and of all that it imports statically. */
function loadedBy(file: string, texts = new Map<string, string>()): Map<string, string> {
	if (texts.has(file)) return texts;
	const text = readFileSync(join(BUILT, "dist", file), "utf8");
	texts.set(file, text);
	for (const [, imported] of text.matchAll(/^(?:import|export) (?:.* from )?"\.\/(.*)";$/gm))
		loadedBy(imported!, texts);
	return texts;
}

/** Paths of the bundled modules, and names of the imported packages. */
function modulesIn(text: string): string[] {
	return [...text.matchAll(/^\/\/ (\S+)$|^import (?:.* from )?"([^.].*)";$/gm)].map(
		([, path, name]) => (path ?? name)!,
	);
}

const ON_DEMAND =
	/onnxruntime|tensorflow|node-seal|protobufjs|pdfkit|fontkit|nodemailer|@clack|node_modules\/(pg|docx)\//;

/** The chunk with the daemon, which the command line loads on demand. */
const daemonChunk = () =>
	readdirSync(join(BUILT, "dist")).find(
		(file) =>
			file.endsWith(".js") &&
			modulesIn(readFileSync(join(BUILT, "dist", file), "utf8")).includes("node/daemon/daemon.ts"),
	)!;

test.each([
	{ entry: "the daemon", has: /libp2p/, lacks: /duckdb|commander|node:http2/ },
	{ entry: "althing.js", has: /commander/, lacks: /duckdb|node_modules.(zod|yaml|libsodium)/ },
	{ entry: "trainingWorker.js", has: /zod/, lacks: /duckdb|libp2p|libsodium|allTechniques/ },
	{ entry: "streamWorker.js", has: /^src.data/, lacks: /libp2p|libsodium/ },
	{ entry: "fileWorker.js", has: /duckdb/, lacks: /libp2p|libsodium|allTechniques|yauzl/ },
])("$entry starts without what is heavy and seldom used", ({ entry, has, lacks }) => {
	const text = [...loadedBy(entry === "the daemon" ? daemonChunk() : entry).values()].join("\n");
	const modules = modulesIn(text);
	expect(modules).toContainEqual(expect.stringMatching(has));
	expect(modules.filter((name) => ON_DEMAND.test(name) || lacks.test(name))).toEqual([]);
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

	test("is not written into the self-contained directory", () => {
		mkdirSync(join(root, "runtime/node"), { recursive: true });
		expect(place()).toBe("");
		expect(readdirSync(root)).toEqual(["runtime"]);
	});

	test("is not used through a link", () => {
		symlinkSync(root, folder);
		expect(place()).toBe("");
	});

	test("is not used in another user's package", () => {
		expect(place("process.geteuid = () => process.getuid() + 1")).toBe("");
	});
});
