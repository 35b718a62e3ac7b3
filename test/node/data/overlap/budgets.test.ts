/** Budgets follow the records: real files, a real store and a real ledger. */
import { createHash } from "node:crypto";
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DuckDBInstance } from "@duckdb/node-api";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import type { CallContext } from "#node/api/call.ts";
import { backUp } from "#node/backup/backup.ts";
import { restore } from "#node/backup/restore.ts";
import { Budgets } from "#node/budget/budgets.ts";
import { BUDGET_KIND } from "#node/budget/ledgerRecords.ts";
import { Erasures } from "#node/compliance/registers/erasures.ts";
import { SketchStore } from "#node/data/accounts/sketchStore.ts";
import { Datasets } from "#node/data/datasets.ts";
import { detailOf } from "#node/data/datasetViews.ts";
import { retireUnsafeSchemas } from "#node/data/measuring/unsafeSchemas.ts";
import { DataStreams } from "#node/data/streaming/streams.ts";
import { createKeystore } from "#node/keystore/keystore.ts";
import { openStore, rewriteStore, type Store } from "#node/store/index.ts";
import { HeldRecords, type HeldSplit } from "#node/trainers/heldRecords.ts";
import type { Trainers } from "#node/trainers/trainers.ts";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";
import { scriptedPostgres } from "../scriptedPostgres.ts";
import { shareReaders } from "../sharedReaders.ts";

shareReaders();

type Row = Record<string, number | string | boolean>;

const random = seededRandomForTests(1);
const PEOPLE: readonly Row[] = Array.from({ length: 900 }, () => ({
	age: 18 + Math.floor(70 * random()),
	weight: Math.round(400 + 800 * random()) / 10,
	pressure: 90 + Math.floor(90 * random()),
	ward: ["north", "south", "intensive care unit"][Math.floor(3 * random())]!,
	smoker: random() < 0.3,
	ill: random() < 0.4,
}));
const [A, B, C] = [0, 300, 600].map((from) => PEOPLE.slice(from, from + 300)) as [Row[], Row[], Row[]];
const KEY = new Uint8Array(32).fill(7);
const context: CallContext = {
	caller: { tokenId: "t", tokenName: "operator", role: "admin" },
	signal: new AbortController().signal,
};

let folder: string;
let store: Store;
let budgets: Budgets;
let datasets: Datasets;
let held: HeldRecords;
let counter = 0;

async function open(directory = join(folder, "node")): Promise<void> {
	store = await openStore({ directory: join(directory, "store"), key: KEY });
	const { condensed, records } = await store.journal.state(BUDGET_KIND);
	budgets = new Budgets({
		journal: store.journal,
		audit: store.audit,
		condensed: condensed.get(BUDGET_KIND),
		records: records.get(BUDGET_KIND) ?? [],
		defaults: { epsilon: 10, delta: 1e-5 },
	});
	const survey = async (_name: string, split: HeldSplit) => {
		const { train, heldOut } = await held.dealt(split);
		return {
			trainingRows: train.rows,
			heldOutRows: heldOut.rows,
			content: held.content,
			digests: held.digests,
		};
	};
	datasets = await Datasets.open(
		store,
		(name, dealt) => budgets.openAccount(name, dealt),
		() => [],
		{ batchMemoryMiB: 8, engineMemoryMiB: 256, engineThreads: 1, thresholdMiB: 1 },
		() => ({ jobs: { survey, requireGranted() {} } }) as unknown as Trainers,
	);
}

async function close(): Promise<void> {
	await datasets.streams.stop();
	await store.close();
}

beforeEach(async () => {
	folder = await mkdtemp(join(tmpdir(), "althing-overlap-"));
	await mkdir(join(folder, "node"), { mode: 0o700 });
	await open();
});
afterEach(async () => {
	vi.restoreAllMocks();
	await close();
	await rm(folder, { recursive: true });
});

async function csv(rows: readonly Row[], path = join(folder, `${counter++}.csv`)): Promise<string> {
	await writeFile(
		path,
		[Object.keys(rows[0]!), ...rows.map(Object.values)].map((cells) => cells.join(",")).join("\n"),
	);
	return path;
}

function schemaOf([row = {}]: readonly Row[], label = "ill") {
	const columnOf = (cell: unknown) =>
		typeof cell === "number"
			? { kind: "number", bounds: [0, 400] }
			: typeof cell === "boolean"
				? { kind: "yes-no" }
				: { kind: "category", values: ["north", "south", "intensive care unit"] };
	const columns = Object.entries(row).flatMap(([name, cell]) =>
		name === label ? [] : [[name, columnOf(cell)]],
	);
	return {
		name: "patients",
		label: { kind: "class", column: label, classes: [false, true] },
		features: { scale: "unit", columns: Object.fromEntries(columns) },
	};
}

async function add(name: string, rows: readonly Row[], more: Partial<Parameters<Datasets["add"]>[0]> = {}) {
	return datasets.add(
		{ name, path: more.path ?? (await csv(rows)), description: schemaOf(rows), ...more },
		context,
	);
}

const accountOf = (name: string) => budgets.ledger.account(name)?.id;
const withoutAge = (rows: readonly Row[]) => rows.map(({ age: _, ...row }) => row);
const assignments = () => Array.fromAsync(store.audit.entries({ types: ["data.budget_assigned"] }));

function erase(name: string, shared?: boolean) {
	const jobs = { abortable: () => [] } as never;
	const trainers = { eraseLogs: async () => {} };
	const curves = { erase: async () => {} };
	return new Erasures({ store, datasets, jobs, trainers, curves }).erase(name, undefined, context, shared);
}

/** Names of the sketches that hold what an erasure deletes: cells of records, or the digests that replace them. */
async function withCells(): Promise<string[]> {
	const sketches = await Array.fromAsync(new SketchStore(store).all());
	return sketches.filter(({ sketch }) => sketch.detail ?? sketch.remnant).map(({ dataset }) => dataset);
}

/** Closes the store and leaves it as a release without sketches did. */
async function forgetSketches(): Promise<void> {
	await close();
	await rewriteStore(
		{ directory: join(folder, "node", "store"), key: KEY },
		{
			record: (record) => record,
			value: ({ collection, value }) => (collection.startsWith("record-") ? undefined : value),
		},
	);
}

/** Charges one part of a dataset. @returns the epsilon that its account then states */
async function spend(name: string, partition: "train" | "heldOut"): Promise<number> {
	const event = { kind: "gaussian", noiseMultiplier: 5 } as const;
	await budgets.chargeForGood(name, `release-${counter++}`, "analyst", [{ partition, event, extraDelta: 0 }]);
	return budgets.ledger.totals.spent(name).epsilon;
}

it("shares the account of an edited copy, warns, and logs names only", { tags: "slow" }, async () => {
	await add("first", A);
	const added = await add("second", A.slice(1));
	expect(added.warnings).toEqual([
		expect.stringMatching(/overlap those of dataset first.*--budget-of second/),
	]);
	expect((await assignments()).map(({ actor, dataset, facts }) => ({ actor, dataset, facts }))).toEqual([
		{ actor: "operator", dataset: "second", facts: { account: "first", overlaps: ["first"] } },
	]);
	await add("narrow", withoutAge(A).toReversed());
	await add("relabelled", A.slice(2), { description: schemaOf(A, "smoker"), stream: true });
	await add(
		"renamed",
		A.slice(3).map(({ ill, ...row }) => ({
			ill: ill!,
			...Object.fromEntries(Object.values(row).map((cell, i) => [`v${9 - i}`, cell])),
		})),
	);
	expect(["second", "narrow", "relabelled", "renamed"].map(accountOf)).toEqual(Array(4).fill("first"));
	expect((await add("other", B)).warnings).toBeUndefined();
	expect(accountOf("other")).toBe("other");
});

it("shares the account of a few equal rows, and of one if it has an id", { tags: "slow" }, async () => {
	await add("first", A);
	await add("twelve", [...B, ...A.slice(0, 12)]);
	await add("eleven", [...C, ...A.slice(12, 23)]);
	expect(["twelve", "eleven"].map(accountOf)).toEqual(["first", "eleven"]);

	const charts = Array.from({ length: 100 }, (_, id) => ({ id, dose: (id * 37) % 400, ill: id % 3 === 0 }));
	const description = { ...schemaOf(charts.map(({ id: _, ...row }) => row)), ignore: ["id"] };
	await add("charts", charts.slice(0, 50), { description });
	await add("one", charts.slice(49, 100), { description });
	expect(accountOf("one")).toBe("charts");
});

it("recognizes records as Parquet, in Postgres and with other number spelling", {
	tags: "slow",
}, async () => {
	await add("first", A);
	const parquet = join(folder, "copy.parquet");
	const engine = await DuckDBInstance.create();
	const connection = await engine.connect();
	await connection.run(`COPY (FROM read_csv('${await csv(A.slice(1))}')) TO '${parquet}' (FORMAT parquet)`);
	connection.closeSync();
	engine.closeSync();
	await add("parquet", A, { path: parquet });
	const spelled = A.slice(2).map((row) => ({
		...row,
		age: `${row.age}.00`,
		weight: Number(row.weight).toExponential(),
	}));
	await add("spelled", A, { path: await csv(spelled) });
	const columns = Object.entries(A[0]!).map(
		([name, cell]) => [name, typeof cell === "number" ? "double precision" : "text"] as const,
	);
	const table = { columns, rows: A.slice(3).map((row) => Object.values(row).map(String)) };
	const server = await scriptedPostgres({ password: "secret", table });
	try {
		const credentials = join(folder, "reader.yaml");
		await writeFile(credentials, "user: reader\npassword: secret\n", { mode: 0o600 });
		await add("database", A, {
			path: `postgres://127.0.0.1:${server.port}/clinic`,
			table: "patients",
			credentials,
		});
		expect(server.statements.filter((text) => text.startsWith("DECLARE"))).toHaveLength(1);
	} finally {
		await server.close();
	}
	expect(["parquet", "spelled", "database"].map(accountOf)).toEqual(Array(3).fill("first"));
});

it("notices a correction of a file or a database, and no other order of the rows", async () => {
	const digest = (name: string) => datasets.digestContent(datasets.require(name));
	await add("first", A);
	await add("reordered", A.toReversed());
	await add("corrected", A.with(7, { ...A[7], weight: 121 }));
	expect(await digest("reordered")).toBe(await digest("first"));
	expect(await digest("corrected")).not.toBe(await digest("first"));

	const rows = A.map(({ age, ill }) => [`${age}`, `${ill}`]);
	const columns = [["age", "integer"] as const, ["ill", "text"] as const];
	const server = await scriptedPostgres({ password: "secret", table: { columns, rows } });
	try {
		const credentials = join(folder, "reader.yaml");
		await writeFile(credentials, "user: reader\npassword: secret\n", { mode: 0o600 });
		const path = `postgres://127.0.0.1:${server.port}/clinic`;
		await add("database", [{ age: 0, ill: true }], { path, table: "patients", credentials });
		const before = await digest("database");
		expect(await digest("database")).toBe(before);
		rows[7]![0] = "99";
		expect(await digest("database")).not.toBe(before);
		rows.push(...rows.slice(0, 12));
		expect((await digest("database"))!.split("/")[1]).toBe(`${rows.length}`);
	} finally {
		await server.close();
	}
});

it("adds up costs if the split differs, and takes the larger part only if it is the same", {
	tags: "slow",
}, async () => {
	await add("first", A);
	const one = await spend("first", "train");
	await add("copy", A.toReversed());
	expect(await spend("copy", "heldOut")).toBe(one);
	await add("shorter", A.slice(1));
	expect(await spend("shorter", "heldOut")).toBeGreaterThan(1.2 * one);
});

it("adds up costs when a file comes back under its name with rescaled values", { tags: "slow" }, async () => {
	await add("first", A);
	const one = await spend("first", "train");
	await datasets.remove({ name: "first" });
	await add("first", A);
	expect(await spend("first", "heldOut")).toBe(one);
	await datasets.remove({ name: "first" });
	await add(
		"first",
		A.map((row) => ({ ...row, weight: 2.2 * Number(row.weight) })),
	);
	expect(await spend("first", "heldOut")).toBeGreaterThan(1.2 * one);
});

it("remembers every version of a removed dataset, and files that are added at once", {
	tags: "slow",
}, async () => {
	const path = await csv(A);
	await add("first", A, { path });
	await datasets.remove({ name: "first" });
	await add("first", B, { path: await csv(B, path) });
	await datasets.remove({ name: "first" });
	await rm(path);
	await close();
	await open();
	await add("again", withoutAge(A));
	expect(accountOf("again")).toBe("first");
	await Promise.all([add("left", C.slice(1)), add("right", C.slice(2))]);
	expect(accountOf("left")).toBe(accountOf("right"));
});

it("refuses records that belong to two budgets until the operator chooses one", {
	tags: "slow",
}, async () => {
	await add("a", A);
	await add("b", B);
	const refusal = { code: "data.several_budgets", message: expect.stringContaining("--budget-of") };
	await expect(add("both", [...A, ...B])).rejects.toMatchObject(refusal);
	await datasets.remove({ name: "b" });
	await expect(add("b", A.slice(1))).rejects.toMatchObject(refusal);
	await budgets.openAccount("prepared");
	await expect(add("prepared", A.slice(1))).rejects.toMatchObject(refusal);
	expect([accountOf("both"), (await datasets.list()).length]).toEqual([undefined, 1]);
	await add("both", [...A, ...B], { budgetOf: "a", reason: "limit lowered" });
	expect(accountOf("both")).toBe("a");
	expect((await assignments()).map(({ facts }) => facts)).toEqual([
		{ account: "a", overlaps: ["a", "b"], reason: "limit lowered" },
	]);
});

it("lets the operator undo a false match once, with a reason, but not separate an exact copy", {
	tags: "slow",
}, async () => {
	await add("first", A);
	const bad = { code: "data.bad_budget_choice" };
	await expect(add("x", B, { budgetOf: "x" })).rejects.toMatchObject(bad);
	await expect(add("x", B, { budgetOf: "unknown", reason: "typo" })).rejects.toMatchObject(bad);
	await expect(add("x", A, { budgetOf: "x", reason: "more budget" })).rejects.toMatchObject(bad);
	await add("second", A.slice(1));
	for (const more of [
		{ budgetOf: "second", reason: "other patients" },
		{},
		{ budgetOf: "second", reason: "again" },
	]) {
		await datasets.remove({ name: "second" });
		const added = await add("second", A.slice(1), more);
		expect(added.warnings).toEqual([expect.stringContaining("charged to privacy budget second-own")]);
	}
	expect([accountOf("first"), accountOf("second")]).toEqual(["first", "second-own"]);
	expect((await assignments())[1]?.facts).toEqual({
		account: "second-own",
		overlaps: ["first"],
		reason: "other patients",
	});
});

it("sketches datasets of earlier releases, and warns of those whose files are gone", {
	tags: "slow",
}, async () => {
	const [gone, edited] = [await csv(B), await csv(C)];
	await add("kept", A);
	await datasets.remove({ name: "kept" });
	await add("gone", B, { path: gone });
	await add("edited", C, { path: edited });
	await forgetSketches();
	await rm(gone);
	await csv(C.slice(1), edited);
	await open();
	await add("narrow", withoutAge(A));
	await add("same-path", C, { path: edited });
	expect(["narrow", "same-path"].map(accountOf)).toEqual(["kept", "edited"]);
	expect((await add("unknown", B.slice(1))).warnings).toEqual([
		expect.stringMatching(/not be compared conclusively with .*gone/),
	]);
});

it("sketches a file whose provisional schema of an earlier `althing train` was retired", {
	tags: "slow",
}, async () => {
	const unmeasured = { kind: "number", bounds: [-3e38, 3e38] };
	const description = {
		name: "old",
		label: schemaOf(A).label,
		features: { scale: "symmetric", columns: { age: unmeasured, weight: unmeasured, pressure: unmeasured } },
		ignore: ["ward", "smoker"],
	};
	await add("old", A, { description });
	expect(await retireUnsafeSchemas(store)).toEqual(["old"]);
	await forgetSketches();
	await open();
	await add("next", A.slice(1));
	expect(accountOf("next")).toBe("old");
});

it("warns `althing train` of datasets that its file could not be compared with", {
	tags: "slow",
}, async () => {
	const gone = await csv(B);
	await add("gone", B, { path: gone });
	await forgetSketches();
	await rm(gone);
	await open();
	const reserved = await datasets.reserve({
		name: "next",
		path: await csv(B.slice(1)),
		description: schemaOf(B),
	});
	expect(detailOf(reserved, { jobs: [] }).warnings).toEqual([
		expect.stringMatching(/not be compared conclusively with gone/),
	]);
});

it("follows records across a backup, which holds row digests and no cells", { tags: "slow" }, async () => {
	const passphrase = "a long enough passphrase";
	await createKeystore({ directory: join(folder, "node"), passphrase, storeKey: KEY });
	const gone = await csv(B);
	await add("kept", A);
	await add("gone", B, { path: gone });
	await rm(gone);
	await close();
	await backUp(join(folder, "node"), join(folder, "backup"));
	await restore({ backup: join(folder, "backup"), dataDirectory: join(folder, "restored"), passphrase });
	await open(join(folder, "restored"));
	await add("narrow", withoutAge(A));
	await add("shorter", B.slice(1));
	expect(["narrow", "shorter"].map(accountOf)).toEqual(["kept", "gone"]);
	const sketches = await Array.fromAsync(new SketchStore(store).all());
	expect(sketches.filter(({ sketch }) => sketch.detail === undefined).map(({ dataset }) => dataset)).toEqual([
		"gone",
	]);
});

it("erases overlapping datasets and their sampled cells, and keeps their budget", {
	tags: "slow",
}, async () => {
	await add("first", A);
	await add("second", A.slice(1));
	await add("other", B);
	const { removed } = await erase("second", true);
	expect(removed).toEqual(["first", "second"]);
	await close();
	await open();
	await add("rest", A.slice(5));
	expect(accountOf("rest")).toBe("first");
	expect(await withCells()).toEqual(["other", "rest"]);
});

it("erases other records of an account only when asked to, and exact copies always", {
	tags: "slow",
}, async () => {
	await add("first", A);
	await add("unrelated", B, { budgetOf: "first", reason: "one study" });
	await add("half", [...A.slice(200), ...C]);
	await expect(erase("first")).rejects.toMatchObject({
		code: "compliance.shared_budget",
		facts: { datasets: ["half", "unrelated"] },
	});
	expect(await datasets.list()).toHaveLength(3);
	for (const name of ["half", "unrelated"]) await datasets.remove({ name });
	await add("copy", A.toReversed());
	expect((await erase("first")).removed).toEqual(["copy", "first"]);
});

it("erases the cells of every version of a name, and of a file that was only reserved", {
	tags: "slow",
}, async () => {
	await add("first", A);
	await add("second", A.slice(1));
	await datasets.remove({ name: "second" });
	await add("second", A.slice(2), { budgetOf: "second", reason: "other patients" });
	await datasets.reserve({
		name: "refused",
		path: await csv(A.slice(3, 20)),
		description: schemaOf(A),
		budgetOf: "first",
		reason: "a part",
	});
	await erase("second");
	await datasets.remove({ name: "first" });
	expect(await withCells()).toEqual(["first", "refused"]);
	await erase("refused");
	expect(await withCells()).not.toContain("refused");
});

it("erases while a source is being sketched, and stores none of its cells afterwards", {
	tags: "slow",
}, async () => {
	await add("old", A);
	await forgetSketches();
	const survey = DataStreams.prototype.survey;
	const [reading, released] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
	vi.spyOn(DataStreams.prototype, "survey").mockImplementationOnce(async function (this: DataStreams, set) {
		reading.resolve();
		await released.promise;
		return survey.call(this, set);
	});
	await open();
	await reading.promise;
	await erase("old");
	released.resolve();
	await add("other", B);
	expect(await withCells()).toEqual(["other"]);
});

it("tells a data scientist the shared account, but not whether the records are exactly the same", {
	tags: "slow",
}, async () => {
	await add("first", A);
	await add("copy", A);
	await add("shorter", A.slice(1));
	const scientist = { ...context, caller: { ...context.caller, role: "data_scientist" } } as const;
	const warningsOf = async (name: string) => (await datasets.show({ name }, scientist)).warnings;
	expect(await warningsOf("copy")).toEqual([expect.stringContaining("budget first")]);
	expect(await warningsOf("shorter")).toEqual(await warningsOf("copy"));
});

/** Registers records `from` to `to` of a trainer, whose digests depend on their scale. */
async function addHeld(
	name: string,
	trainer: string,
	{
		from = 0,
		to = 500,
		scale = 1,
		...more
	}: { from?: number; to?: number; scale?: number; budgetOf?: string; reason?: string } = {},
) {
	const digests = Array.from({ length: to - from }, (_, i) =>
		createHash("sha256")
			.update(`${(from + i + 1) * scale}`)
			.digest(),
	);
	held = await HeldRecords.of(new Uint32Array(new Uint8Array(Buffer.concat(digests)).buffer));
	const description = { name: "held", label: schemaOf(A).label, features: { heldBy: "trainer" } };
	return datasets.add({ name, path: `trainer://${trainer}`, description, ...more }, context);
}

it("answers before a slow trainer is registered, and keeps its name meanwhile", async ({
	onTestFinished,
}) => {
	const late = new AbortController();
	const split = Promise.withResolvers<void>();
	const { dealt } = HeldRecords.prototype;
	onTestFinished(() => void vi.restoreAllMocks());
	vi.spyOn(AbortSignal, "timeout").mockReturnValueOnce(late.signal);
	vi.spyOn(HeldRecords.prototype, "dealt").mockImplementationOnce(async (given) => {
		late.abort();
		await split.promise;
		return dealt.call(held, given);
	});
	expect(await addHeld("slow", "ward")).toMatchObject({ reading: true });
	await expect(addHeld("slow", "ward")).rejects.toMatchObject({ code: "data.exists" });
	split.resolve();
	await expect.poll(() => datasets.get("slow")?.content, { timeout: 30_000 }).toBe(held.content);
});

it("adds up the costs of a trainer's records that were rescaled", { tags: "slow" }, async () => {
	await addHeld("first", "ward");
	const one = await spend("first", "train");
	await datasets.remove({ name: "first" });
	await addHeld("first", "ward");
	expect(await spend("first", "heldOut")).toBe(one);
	await datasets.remove({ name: "first" });
	await addHeld("first", "ward", { scale: 1.0001 });
	const two = await spend("first", "heldOut");
	expect(two).toBeGreaterThan(1.2 * one);
	await addHeld("second", "ward", { scale: 1.0003 });
	expect(await spend("second", "train")).toBeGreaterThan(1.1 * two);
	expect(accountOf("second")).toBe("first");
});

it("recognizes a trainer's records by their digests, and warns where it cannot", {
	tags: "slow",
}, async () => {
	expect((await addHeld("first", "ward")).warnings).toBeUndefined();
	await addHeld("shorter", "other", { from: 1 });
	const unknown = await addHeld("scaled", "third", { scale: 1.0001 });
	expect(unknown.warnings).toEqual([expect.stringMatching(/cannot recognize.*first.*--budget-of/)]);
	await addHeld("declared", "fourth", { scale: 1.0003, budgetOf: "first", reason: "standardized" });
	expect(["shorter", "scaled", "declared"].map(accountOf)).toEqual(["first", "scaled", "first"]);
});

it("lets the operator join an account after the warning that records could not be compared", {
	tags: "slow",
}, async () => {
	await addHeld("first", "ward");
	await addHeld("scaled", "other", { scale: 1.0001 });
	await datasets.remove({ name: "scaled" });
	const chosen = (budgetOf: string) =>
		addHeld("joined", "other", { scale: 1.0001, budgetOf, reason: "standardized" });
	await expect(chosen("joined")).rejects.toMatchObject({ code: "data.bad_budget_choice" });
	await chosen("first");
	expect(accountOf("joined")).toBe("first");
	await expect(addHeld("scaled", "other", { scale: 1.0001 })).rejects.toMatchObject({
		code: "data.several_budgets",
	});
});

const measured = (): Row => ({ x: Math.floor(4e6 * random()) / 1e4, ill: random() < 0.5 });
const answers = (): Row => ({ smoker: random() < 0.3, ill: random() < 0.5 });

it.each([
	[300, 30_000],
	[30, 100_000],
])(
	"shares the budget of %i records that grew to %i under another name and path",
	{ tags: "slow" },
	async (before, after) => {
		const rows = Array.from({ length: after }, () => ({ ...measured(), y: measured().x! }));
		await add(
			"unrelated",
			Array.from({ length: before }, () => ({ ...measured(), y: measured().x! })),
		);
		await add("january", rows.slice(0, before));
		await datasets.remove({ name: "january" });
		await add("february", rows.toReversed());
		expect(accountOf("february")).toBe("january");
	},
);

it.each([
	["common rows", answers, 300, 30_000],
	["five rows", measured, 5, 20_000],
])(
	"shares the budget of a file of %s that grew in place",
	{ tags: "slow" },
	async (_, draw, before, after) => {
		const rows = Array.from({ length: after }, draw);
		const { path } = await add("january", rows.slice(0, before), { accept: true });
		await add("february", rows, { path: await csv(rows, path) });
		expect(accountOf("february")).toBe("january");
	},
);

it("warns of a new budget if a file may have grown, also with a new column and after an erasure", {
	tags: "slow",
}, async () => {
	const rows = Array.from({ length: 20_000 }, answers);
	await add("january", rows.slice(0, 300));
	await erase("january");
	expect((await add("smaller", rows.slice(300, 400))).warnings).toBeUndefined();
	const grown = rows.map((row) => ({ ...measured(), ...row }));
	expect((await add("february", grown)).warnings).toEqual([
		expect.stringMatching(/january.*may be an extended version.*new privacy budget/),
	]);
	await add("march", grown, { budgetOf: "january", reason: "it has grown" });
	expect(["february", "march"].map(accountOf)).toEqual(["february", "january"]);
});

it("warns of a new budget for other records at a known path", { tags: "slow" }, async () => {
	const { path } = await add("first", A);
	const { warnings } = await add("second", B, { path: await csv(B, path) });
	expect(warnings).toEqual([expect.stringMatching(/first.*may be an extended version/)]);
	expect(accountOf("second")).toBe("second");
});

it("warns of a grown file under a name that already has another budget", { tags: "slow" }, async () => {
	const rows = Array.from({ length: 20_000 }, answers);
	await add(
		"current",
		A.map(({ age, weight, ill }) => ({ age: age!, weight: weight!, ill: ill! })),
	);
	await datasets.remove({ name: "current" });
	await add("january", rows.slice(0, 300));
	const { warnings } = await add("current", rows);
	expect(accountOf("current")).toBe("current");
	expect(warnings).toEqual([
		expect.stringMatching(/conclusively with january, and may be an extended version/),
	]);
});

it("does not warn of a name's own budget when its file is replaced", { tags: "slow" }, async () => {
	const { path } = await add("current", A);
	await datasets.remove({ name: "current" });
	expect((await add("current", B, { path: await csv(B, path) })).warnings).toBeUndefined();
});
