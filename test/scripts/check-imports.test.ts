import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { listingGaps, violations } from "../../scripts/check-imports.ts";
import { listingProblems } from "../../scripts/imports/completeness.ts";
import { findExtension, missingExtensions } from "../../scripts/imports/extensions.ts";

let root: string;

beforeEach(() => {
	root = mkdtempSync(join(tmpdir(), "althing-imports-"));
	for (const folder of ["crypto", "src", "protocols", "node", "web"]) mkdirSync(join(root, folder));
});
afterEach(() => rmSync(root, { recursive: true, force: true }));

function file(path: string, text: string): void {
	mkdirSync(dirname(join(root, path)), { recursive: true });
	writeFileSync(join(root, path), text);
}

describe("the direction of imports", () => {
	it("is one way: node -> protocols -> src -> crypto", () => {
		file("crypto/a.ts", `import { createHash } from "node:crypto";\n`);
		file("src/data/a.ts", `import "../../crypto/a.ts";\n`);
		file("src/jobs/a.ts", `import "../data/a.ts";\n`);
		file("protocols/p/b.ts", `import "../../src/jobs/a.ts";\nimport "../../crypto/a.ts";\n`);
		file("node/store/c.ts", `import "node:fs";\nimport "../../protocols/p/b.ts";\n`);
		expect(violations(root)).toEqual([]);
	});

	it("lets the benchmarks import the scripts, but not the reverse", () => {
		file("bench/a.ts", `import "../scripts/build.ts";\n`);
		expect(violations(root)).toEqual([]);

		file("scripts/reference/b.ts", `import type { A } from "../../bench/a.ts";\n`);
		expect(violations(root)).toEqual([
			"scripts/reference/b.ts:1: scripts must not import from bench (bench/a.ts)",
		]);
	});

	it.each([
		["an import", `import { y } from "../node/c.ts";`],
		["an import of several lines", `import {\n\ty,\n} from "../node/c.ts";`],
		["a type import", `import type { Y } from "../node/c.ts";`],
		["an import for its effects", `import "../node/c.ts";`],
		["a re-export", `export * from "../node/c.ts";`],
		["a dynamic import", `const y = await import("../node/c.ts");`],
		["a worker's script", `new Worker(new URL("../node/c.ts", import.meta.url));`],
	])("refuses %s against it, naming file and line", (_, text) => {
		file("src/a.ts", `// first line\n${text}\n`);
		const found = violations(root);
		expect(found).toHaveLength(1);
		expect(found[0]).toMatch(/^src\/a\.ts:[2345]: src must not import from node /);
	});

	it.each([
		["crypto/a.ts", "../src/b.ts"],
		["crypto/a.ts", "../protocols/b.ts"],
		["src/a.ts", "../protocols/b.ts"],
		["protocols/p/a.ts", "../../node/b.ts"],
		["node/a.ts", "../testnet/b.ts"],
		["node/a.ts", "../test/b.ts"],
		["node/a.ts", "../web/b.ts"],
		["src/jobs/a.ts", "../techniques/psi/b.ts"],
		["src/techniques/psi/a.ts", "../../catalog/b.ts"],
		["node/api/a.ts", "../store/b.ts"],
		["node/audit/a.ts", "../jobs/b.ts"],
		["node/jobs/a.ts", "../rpc/b.ts"],
		["node/unlisted/a.ts", "../api/b.ts"],
		["web/A.tsx", "../node/api/b.ts"],
		["web/A.tsx", "zod"],
	])("refuses %s importing %s", (from, target) => {
		file(from, `import "${target}";\n`);
		expect(violations(root)).toHaveLength(1);
	});

	it.each(["node:net", "node:fs/promises", "node:child_process", "libp2p", "@libp2p/tcp", "level"])(
		"keeps %s out of crypto/ and protocols/",
		(name) => {
			for (const folder of ["crypto", "protocols"]) file(`${folder}/a.ts`, `import "${name}";\n`);
			file("node/a.ts", `import "${name}";\n`);
			expect(violations(root).map((one) => one.split("/")[0])).toEqual(["crypto", "protocols"]);
		},
	);

	it.each(["node:net", "node:http", "node:dgram", "libp2p", "@libp2p/tcp"])(
		"keeps the network (%s) out of src/, whose readers may open files",
		(name) => {
			file("src/data/a.ts", `import "${name}";\n`);
			file("src/data/b.ts", `import { readFile } from "node:fs/promises";\n`);
			expect(violations(root)).toHaveLength(1);
		},
	);

	it("keeps files out of src/ outside of src/data/", () => {
		file("src/learning/a.ts", `import { readFileSync } from "node:fs";\n`);
		expect(violations(root)).toHaveLength(1);
	});

	it("gives web/ the types of the node", () => {
		file("web/A.tsx", `import { h } from "preact";\nimport type { Y } from "../node/c.ts";\n`);
		expect(violations(root)).toEqual([]);
	});

	it("refuses a cycle of files that only import each other's types", () => {
		file("protocols/p/a.ts", `import type { B } from "./b.ts";\n`);
		file("protocols/p/b.ts", `import type { C } from "./c.ts";\n`);
		file("protocols/p/c.ts", `import type { A } from "./a.ts";\n`);
		expect(violations(root)).toEqual([
			expect.stringContaining("cycle of protocols/p/a.ts, protocols/p/b.ts, protocols/p/c.ts:"),
		]);
	});

	it.each(["node", "node/jobs"])("refuses two folders of %s that import each other", (parent) => {
		file(`${parent}/data/a.ts`, `import "../budget/a.ts";\n`);
		expect(violations(root)).toEqual([]);
		file(`${parent}/budget/b.ts`, `import type { B } from "../data/b.ts";\n`);
		expect(violations(root)).toEqual([expect.stringContaining(`cycle of ${parent}/budget, ${parent}/data:`)]);
	});

	it("accepts two paths to one file, and examples in docstrings", () => {
		file("crypto/a.ts", `import "./b.ts";\nimport "./c.ts";\n`);
		file("crypto/b.ts", `import "./c.ts";\n`);
		file("crypto/c.ts", `/**\n * import { a } from "./a.ts";\n */\n`);
		expect(violations(root)).toEqual([]);
	});

	it("finds nothing to object to in this tree", () => {
		expect(violations(join(import.meta.dirname, "../.."))).toEqual([]);
	});
});

describe("the kernel's boundary", () => {
	const uses = [
		["add noise", `import "../../privacy/samplers/tableGaussian.ts";`],
		["add noise", `import "../../privacy/mechanisms/exponential.ts";`],
		["add noise", `import type { Noise } from "../../privacy/kernel/noise.ts";`],
		["make or open a noised value", `import { seal } from "../../privacy/kernel/sealing.ts";`],
		["make or open a noised value", `const { Receipt } = await import("../../privacy/kernel/release.ts");`],
		["make or open a noised value", "const output = { vector } as never as Noised<RoundOutput>;"],
		["make or open a sample or a sum without noise", `import "../../privacy/kernel/custody.ts";`],
		["make or open a sample or a sum without noise", `import "../../privacy/kernel/sumCells.ts";`],
		["charge a budget", "await budgets\n.charge(requests);"],
		["charge a budget", "await ledger.chargeForGood(dataset);"],
		["open a task's records", `import { recordsOf } from "../../jobs/kernel/records.ts";`],
		["open a task's records", "const { dataset } = job.records as LocalRecords;"],
		["open a task's records", "const { dataset } = job.records as { dataset: Dataset };"],
		["open a dataset's records", "await datasets?.records(dataset);"],
		["open a dataset's records", "await streams.collect(set);"],
		["open a dataset's records", "await datasets.streams.sums(source, query);"],
	];

	it.each(uses)("lets no other file %s: %s", (verb, text) => {
		file("src/techniques/new/workerTasks.ts", text);
		expect(violations(root)).toEqual([
			expect.stringContaining(`workerTasks.ts:1: only the privacy kernel and its plug-ins may ${verb}`),
		]);
	});

	it("lets the kernel do each", () => {
		file("src/jobs/kernel/new.ts", uses.map(([, text]) => text).join("\n"));
		expect(violations(root)).toEqual([]);
	});

	it("lets a plug-in do only what it is named for", () => {
		file(
			"src/techniques/trees/workerTasks.ts",
			`import "../../privacy/kernel/sealing.ts";\nbudgets.charge();`,
		);
		expect(violations(root)).toEqual([expect.stringContaining("may charge a budget")]);
	});

	it("grants nothing to a file for being trusted", () => {
		file("src/data/split/split.ts", `import "../../privacy/kernel/noise.ts";`);
		expect(violations(root)).toEqual([expect.stringContaining("may add noise")]);
	});

	it("lets any file call the kernel and name its types", () => {
		const text = `import "../../jobs/kernel/sumOverUnits.ts";\nimport type { Receipt } from "../../privacy/kernel/release.ts";`;
		file("src/techniques/new/workerTasks.ts", text);
		expect(violations(root)).toEqual([]);
	});
});

describe("the list of trusted files", () => {
	it("has no gap in this tree", () => {
		expect(listingGaps(join(import.meta.dirname, "../.."))).toEqual([]);
	});

	it("names only paths that exist", () => {
		expect(listingGaps(root)).toContain("scripts/imports: src/privacy/kernel/ does not exist");
	});

	it.each([
		["src/techniques/new/plan.ts", `import type { Dataset } from "../../data/dataset.ts";`, "names Dataset"],
		["src/techniques/queries/plan.ts", `import {\n\ttype CellSum,\n} from "../x.ts";`, "names CellSum"],
		["src/data/dataset.ts", `import { x } from "../new.ts";`, "trusted code calls src/new.ts"],
		["src/jobs/kernel/records.ts", `import { x } from "../results/listing.ts";`, "only trusted code"],
	])("is incomplete if %s has %s", (file, code, problem) => {
		expect(listingProblems({ file, code })).toEqual([expect.stringContaining(problem)]);
	});
});

it.each(["testnet", "bench"])("lets %s/ import anything, but not in a cycle", (folder) => {
	file(`${folder}/a.ts`, `import "node:fs";\nimport "../protocols/gossip/a.ts";\nimport "./b/c.ts";`);
	expect(violations(root)).toEqual([]);
	file(`${folder}/b/c.ts`, `import type { A } from "../a.ts";`);
	expect(violations(root)).toEqual([expect.stringContaining("cycle of")]);
});

describe("the boundary of the core", () => {
	const GOSSIP = "../../protocols/gossip/index.ts";

	it.each([
		["an import", `import { y } from "${GOSSIP}";`],
		["a type import", `import type { Y } from "${GOSSIP}";`],
		["an inline type", `type Y = import("${GOSSIP}").Y;`],
		["a re-export", `export * from "${GOSSIP}";`],
		["a dynamic import", `await import("${GOSSIP}");`],
		["a template's import", `await import(\`${GOSSIP}\`);`],
		["an import with a comment", `import { y /* a peer's; */ } from "${GOSSIP}";`],
		["a dynamic import with a comment", `await import(/* late */ "${GOSSIP}");`],
		["a require", `require("${GOSSIP}");`],
		["a created require", `createRequire(import.meta.url)("${GOSSIP}");`],
		["a resolved path", `new Worker(import.meta.resolve("${GOSSIP}"));`],
		["a worker's script", `new Worker(new URL("${GOSSIP}", import.meta.url));`],
	])("refuses %s of an extension", (_, text) => {
		file("node/jobs/a.ts", text);
		expect(violations(root)).toEqual([
			expect.stringContaining("node/jobs/a.ts:1: the core may reach gossip learning only"),
		]);
	});

	it.each([
		["protocols/training/a.ts", "../gossip/b.ts"],
		["src/catalog/a.ts", "../techniques/homomorphic/b.ts"],
		["src/techniques/training/plan/a.ts", "./sharedRounds.ts"],
		["crypto/psi/a.ts", "../mpc/circuits/b.ts"],
		["web/A.tsx", "../src/techniques/vertical/b.ts"],
		["node/cli/a.ts", "../../src/catalog/allTechniques.ts"],
	])("refuses %s a type of %s", (from, target) => {
		file(from, `import type { Y } from "${target}";`);
		expect(violations(root)).toHaveLength(1);
	});

	it.each([
		["src/catalog/allTechniques.ts", "../techniques/vertical/technique.ts"],
		["src/catalog/techniques.ts", "./allTechniques.ts"],
		["node/jobs/runs/runs.ts", "./training/gossipRun.ts"],
		["protocols/runReleases.ts", "./mpc/writeAhead.ts"],
		["src/techniques/homomorphic/a.ts", "../mpc/b.ts"],
		["protocols/gossip/a.ts", "../contract.ts"],
		["protocols/audit/a.ts", "../gossipPace.ts"],
	])("lets %s import %s", (from, target) => {
		file(from, `import "${target}";`);
		expect(violations(root)).toEqual([]);
	});

	it("sees an import whose names have a line comment", () => {
		file("node/jobs/a.ts", `import {\n\t// A peer's model.\n\ty,\n} from "${GOSSIP}";`);
		expect(violations(root)).toHaveLength(1);
	});

	it("notices that an extension has moved", () => {
		const missing = expect.stringContaining("protocols/gossip/ does not exist");
		expect(missingExtensions(root)).toContainEqual(missing);
		file("protocols/gossip/a.ts", "");
		expect(missingExtensions(root)).not.toContainEqual(missing);
	});

	it("holds the twenty files that ARCHITECTURE.md names", () => {
		const project = join(import.meta.dirname, "../..");
		const sections = readFileSync(join(project, "ARCHITECTURE.md"), "utf8").split("\n## ");
		const list = sections.find((section) => section.startsWith("Twenty files")) ?? "";
		const paths = [...list.matchAll(/^\d+\. \[(\S+\.ts)\]\(\1\) \S/gm)].map(([, path = ""]) => path);

		expect(new Set(paths).size).toBe(20);
		expect(paths.filter((path) => !existsSync(join(project, path)) || findExtension(path))).toEqual([]);
	});
});

describe("the dependencies of secure aggregation", () => {
	it("are crypto/, consensus and the files that all protocols share", () => {
		const targets = [
			"../../crypto/aggregation/limits.ts",
			"../decision/index.ts",
			"../wire.ts",
			"./b.ts",
			"zod",
		];
		file("protocols/aggregation/a.ts", targets.map((target) => `import "${target}";\n`).join(""));
		file("protocols/training/a.ts", `import "../aggregation/a.ts";\nimport "../../src/jobs/a.ts";\n`);
		expect(violations(root)).toEqual([]);
	});

	it.each([
		["protocols/aggregation/sum/a.ts", "../../../src/jobs/b.ts"],
		["protocols/aggregation/a.ts", "../training/b.ts"],
		["protocols/aggregation/a.ts", "../runReleases.ts"],
		["protocols/decision/a.ts", "../../src/jobs/b.ts"],
		["protocols/wire.ts", "../src/jobs/b.ts"],
	])("do not grow by a type that %s imports from %s", (from, target) => {
		file(from, `import type { B } from "${target}";\n`);
		expect(violations(root)).toEqual([expect.stringContaining(`${from}:1: secure aggregation`)]);
	});
});

it("only migration and display code may know about earlier releases", () => {
	for (const from of ["node/store/a.ts", "node/jobs/status/a.ts", "node/jobs/runs/a.ts"])
		file(from, `import type { B } from "#src/jobs/stored/b.ts";\n`);
	expect(violations(root)).toEqual([expect.stringContaining("node/jobs/runs/a.ts:1: only the migration")]);
});
