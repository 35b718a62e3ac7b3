/** Removed records leave no cell in the store, and still keep their budget. */
import { readdirSync, readFileSync } from "node:fs";
import { cp, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { SealingKey } from "#crypto/primitives/aead.ts";
import { SKETCH_DETAILS, SketchStore } from "#node/data/accounts/sketchStore.ts";
import { legacyRawCodeOf } from "#node/data/files/legacyRawCode.ts";
import { reduceToDigests } from "#node/data/overlap/remnant.ts";
import { type Sketch, Tokenizer } from "#node/data/overlap/sketch.ts";
import { accountOf, splitIdOf } from "#node/data/registered.ts";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";
import { Site } from "../deliveries/site.ts";
import { numbers, PLAIN, visits } from "../deliveries/visits.ts";
import { shareReaders } from "../sharedReaders.ts";
import { compareTables, EDITS, POPULATIONS, sketchOf, slice, type Table } from "./cases.ts";

shareReaders();

describe("a store", { tags: "slow" }, () => {
	const PLANTED = ["Zebedee Quill", "987.125", "913.375"];
	const planted = (first = 0) => `${visits(numbers(first, 300))}${PLANTED.join()},yes\n`;
	const withoutIds = (text: string) => text.replace(/^[^,]+,/gm, "");
	let site: Site;
	/** Everything that has been encrypted, including what LevelDB has deleted and no longer returns. */
	let sealed: { plain: Buffer; cipher: Buffer }[];

	beforeEach(async () => {
		const { seal } = SealingKey.prototype;
		sealed = [];
		vi.spyOn(SealingKey.prototype, "seal").mockImplementation(function (this: SealingKey, ...given) {
			const cipher = seal.apply(this, given);
			sealed.push({ plain: Buffer.from(given[0]), cipher: Buffer.from(cipher) });
			return cipher;
		});
		site = new Site();
		await site.start();
	});
	afterEach(async () => {
		vi.restoreAllMocks();
		await site.end();
	});

	async function add(name: string, text: string, more = {}) {
		await site.add(name, { path: await site.write(`${name}.csv`, text), ...more });
		return site.datasets.require(name);
	}

	/** Returns the planted cells that the store's files hold: as text, as a sampled token, or in a column's profile. */
	async function findPlanted(): Promise<string[]> {
		const tokenizer = new Tokenizer(await new SketchStore(site.store).key(), {}, 1);
		const files = readdirSync(site.path("store"), { recursive: true, withFileTypes: true })
			.filter((entry) => entry.isFile())
			.map((entry) => readFileSync(join(entry.parentPath, entry.name)));
		// LevelDB cuts a value into blocks.
		const isOnDisk = (cipher: Buffer) =>
			[cipher.subarray(0, 24), cipher.subarray(-24)].some((end) => files.some((file) => file.includes(end)));
		const readable = sealed.filter(({ cipher }) => isOnDisk(cipher)).map(({ plain }) => plain);
		for await (const { body } of site.store.journal.replay()) readable.push(Buffer.from(body));

		return PLANTED.filter((cell) => {
			const [token] = tokenizer.tokens([Float32Array.of(legacyRawCodeOf({ decimal: "." })(cell))], 1);
			const words = [token!, token! >>> 2].map((word) => Buffer.from(Uint32Array.of(word).buffer));
			const forms = [Buffer.from(cell), words[0]!, words[1]!.reverse()];
			return [...files, ...readable].some((bytes) => forms.some((form) => bytes.includes(form)));
		});
	}

	/** Waits for the work that a start does in the background, which a registration follows. */
	async function restart(): Promise<void> {
		await site.stop();
		await site.start();
		await add("later", visits(numbers(9000)));
	}

	it("holds no cell of a removed dataset, also after a restart, and keeps those of others", async () => {
		await add("other", visits(numbers(5000)));
		await add("first", planted());
		expect(await findPlanted()).toEqual(PLANTED);

		await site.datasets.remove({ name: "first" });
		expect(await findPlanted()).toEqual([]);
		await restart();
		expect(await findPlanted()).toEqual([]);
		const sketches = await Array.fromAsync(new SketchStore(site.store).all());
		const withCells = sketches.filter(({ sketch }) => sketch.detail).map(({ dataset }) => dataset);
		expect(withCells).toEqual(["later", "other"]);
	});

	it("holds no cell of a replaced dataset, or of a file that was only reserved", async () => {
		await add("first", planted());
		const description = { ...PLAIN, ignore: ["id"] };
		const path = await site.write("next.csv", visits(numbers(1000)));
		await site.datasets.put({ name: "first", path, description, accept: true });
		expect(await findPlanted()).toEqual([]);

		await site.datasets.reserve({
			name: "draft",
			path: await site.write("d.csv", planted(2000)),
			description,
		});
		expect(await findPlanted()).toEqual([]);
	});

	it("holds no cell of a replaced delivery, or of any delivery of a removed dataset", async () => {
		const deliver = async (file: string, text: string, more: object) =>
			site.extend("first", { path: await site.write(file, text), ...more });
		await add("first", visits(numbers(1000)));
		await deliver("2.csv", planted(), { disjoint: true });
		expect(await findPlanted()).toEqual(PLANTED);
		await deliver("corrected.csv", visits(numbers(0, 300)), { replace: { first: 2, last: 2 } });
		expect(await findPlanted()).toEqual([]);

		await deliver("again.csv", planted(), { replace: { first: 2, last: 2 } });
		expect(await findPlanted()).toEqual(PLANTED);
		await site.datasets.remove({ name: "first" });
		expect(await findPlanted()).toEqual([]);
	});

	it.each(["kept", "deleted"])("loses the cells that an earlier release %s at a removal", async (state) => {
		await add("first", planted());
		const earlier = vi.spyOn(SketchStore.prototype, "keepCellsOf").mockResolvedValue();
		await site.datasets.remove({ name: "first" });
		earlier.mockRestore();
		const details = site.store.collection(SKETCH_DETAILS);
		if (state === "deleted")
			for (const key of await Array.fromAsync(details.keys())) await details.delete(key);
		else await rm(site.path("first.csv"));
		expect(await findPlanted()).toEqual(PLANTED);

		await restart();
		expect(await findPlanted()).toEqual([]);
		const narrow = await add("narrow", withoutIds(visits(numbers(0, 200))), { description: PLAIN });
		expect(accountOf(narrow)).toBe("first");
	});

	it.each([
		["finds", (index: string) => writeFile(join(index, "CURRENT"), "garbage")],
		["inherits", (index: string) => cp(index, `${index}.damaged-1`, { recursive: true })],
	])("keeps no cell in a damaged index that it %s", async (_, damage) => {
		await add("first", planted());
		await site.stop();
		await damage(site.path("store/index"));
		await site.start();
		await site.datasets.remove({ name: "first" });
		expect(await findPlanted()).toEqual([]);
	});

	it("keeps the budget and the split of removed records, and their budget without a column", async () => {
		const first = await add("first", planted());
		expect(await site.spend("first")).toEqual([1, 1]);
		await site.datasets.remove({ name: "first" });
		await rm(site.path("first.csv"));
		await restart();

		const narrow = await add("narrow", withoutIds(planted()), { description: PLAIN });
		const whole = await add("whole", planted());
		expect([narrow, whole].map(accountOf)).toEqual(["first", "first"]);
		expect([splitIdOf(whole), whole.assignment]).toEqual([splitIdOf(first), first.assignment]);
		for (const name of ["narrow", "whole"]) expect(await site.spend(name)).toMatch(/^budget\./);
	});

	it("keeps the split of removed persons without a column", async () => {
		const first = await add("first", planted(), { description: { ...PLAIN, person: "id" } });
		await site.datasets.remove({ name: "first" });

		const features = { ...PLAIN.features, columns: { x: PLAIN.features.columns.x } };
		const withoutY = planted().replace(/,[^,]+(,\w+)$/gm, "$1");
		const narrow = await add("narrow", withoutY, { description: { ...PLAIN, features, person: "id" } });
		expect([accountOf(narrow), splitIdOf(narrow), narrow.persons]).toEqual([
			"first",
			splitIdOf(first),
			first.persons,
		]);
	});
});

describe("the digests of a removed table", () => {
	const removed = (sketch: Sketch, key: Uint8Array): Sketch => ({
		...sketch,
		detail: undefined,
		remnant: reduceToDigests(key, sketch),
	});
	const overlaps = async (tables: readonly [Table, Table]) =>
		(await compareTables(tables, seededRandomForTests(1), removed)).overlaps;

	describe.each(["clinical", "30 yes/no", "id, day, 4 yes/no"] as const)("of kind %s", (kind) => {
		const edits = Object.entries(EDITS).filter(
			([name]) => kind === "clinical" || !name.includes("reordered"),
		);
		it.each(edits)("recognize it: %s", async (_, edit) => {
			const random = seededRandomForTests(2);
			expect(await overlaps(edit(POPULATIONS[kind](1000, random), random))).toBe(true);
		});
	});

	it("recognize the same rows without half of their columns", async () => {
		const table = POPULATIONS.clinical(1000, seededRandomForTests(3));
		expect(await overlaps([table, table.slice(4)])).toBe(true);
	});

	it.each([
		[1000, 100],
		[40_000, 8],
	])("recognize half of %i rows of %i columns without any one", async (rows, width) => {
		const random = seededRandomForTests(4);
		const table = numbers(0, width).map((i) => ({
			name: `c${i}`,
			cells: new Float32Array(rows).map(() => Math.floor(50 * random())),
		}));
		for (const dropped of [0, 5, width - 1])
			expect(await overlaps([table, slice(table.toSpliced(dropped, 1), rows / 2)])).toBe(true);
	});

	it("recognize a few rows in a much larger table with row numbers and a column fewer", async () => {
		const row = { name: "row", cells: new Float32Array(60_000).map((_, i) => i) };
		const table = [row, ...POPULATIONS.clinical(60_000, seededRandomForTests(5))];
		expect(await overlaps([slice(table, 0, 30), table.slice(0, -1)])).toBe(true);
	});

	it.each(Object.entries(POPULATIONS))("match no independent table of kind %s", async (_, draw) => {
		const random = seededRandomForTests(6);
		for (const rows of [15, 200, 900])
			for (const others of [15, 200, 900])
				expect(await overlaps([draw(rows, random), draw(others, random)])).toBe(false);
	});

	it("match no table that only uses the same ids", async () => {
		const random = seededRandomForTests(7);
		const id = { ...POPULATIONS.identifiers(900, random)[0]!, name: "id" };
		const draw = () => [
			id,
			{ name: "x", cells: id.cells.map(random) },
			...POPULATIONS["2 yes/no"](900, random),
		];
		expect(await overlaps([draw(), draw()])).toBe(false);
	});

	it.each(["id, day, 4 yes/no", "factorial design", "20 rare yes/no"] as const)(
		"match no much larger or smaller table of kind %s",
		async (kind) => {
			const random = seededRandomForTests(9);
			const [small, large] = [POPULATIONS[kind](300, random), POPULATIONS[kind](40_000, random)];
			expect([await overlaps([small, large]), await overlaps([large, small])]).toEqual([false, false]);
		},
	);

	it("cover no single cell", () => {
		const key = new Uint8Array(32);
		const table = POPULATIONS.clinical(300, seededRandomForTests(8));
		expect(reduceToDigests(key, sketchOf(key, table.slice(0, 2))).subsets).toEqual([]);
		expect(reduceToDigests(key, sketchOf(key, slice(table, 0, 1)))).toMatchObject({
			subsets: [],
			distributions: [],
		});
	});
});
