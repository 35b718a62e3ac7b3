/** A cell that tips a file's notation opens no second budget for known records. */
import { dirname } from "node:path";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { seededRandomForTests } from "../../../../src/data/testnetPartition.ts";
import { Site } from "../deliveries/site.ts";

const COLUMNS = ["a", "b", "c", "d"];
const description = {
	name: "doses",
	label: { kind: "none" },
	features: {
		scale: "unit",
		columns: Object.fromEntries(COLUMNS.map((name) => [name, { kind: "number", bounds: [0, 10] }])),
	},
	ignore: ["note"],
};

function records(seed: number, count = 400) {
	const random = seededRandomForTests(seed);
	return Array.from({ length: count }, () => ["well", ...COLUMNS.map(() => (1 + 8 * random()).toFixed(3))]);
}
const known = records(1);
const withNote = (rows: string[][], note: string) => rows.with(0, rows[0]!.with(0, note));

let site: Site;
beforeEach(async () => {
	site = new Site();
	await site.start();
});
afterEach(() => site.end());

const saved = (name: string, rows: string[][], separator = ",") =>
	site.write(name, [["note", ...COLUMNS], ...rows].map((row) => row.join(separator)).join("\n"));
const add = (name: string, path: string) => site.add(name, { path, description });
const accountOf = (name: string) => site.budgets.ledger.account(name)?.id;

describe("known records", { tags: "slow" }, () => {
	const tipped = withNote(known, '"3,4"');

	it.each([
		["new", known, tipped],
		["earlier", tipped, known],
	])("share their budget if a note tips the %s file", async (_, earlier, added) => {
		await add("first", await saved("first.csv", earlier));
		await add("second", await saved("second.csv", added));
		expect(accountOf("second")).toBe("first");
	});

	it("share their budget as a folder", async () => {
		await add("first", await saved("first.csv", tipped));
		await saved("parts/1.csv", known.slice(0, 200));
		await add("second", dirname(await saved("parts/2.csv", known.slice(200))));
		expect(accountOf("second")).toBe("first");
	});

	it("share their budget after an unclosed quote between tabs", async () => {
		const german = known.map((row) => row.map((cell) => `${cell.replace(".", ",")}0`));
		await add("first", await saved("first.tsv", german, "\t"));
		await add("second", await saved("second.tsv", withNote(german, '"dizzy'), "\t"));
		expect(accountOf("second")).toBe("first");
	});

	it("are refused as a delivery", async () => {
		await add("first", await saved("first.csv", known));
		await expect(
			site.datasets.extend({ name: "first", path: await saved("again.csv", tipped) }),
		).rejects.toMatchObject({
			code: "data.known_records",
		});
	});
});

it("other records get their own budget, and a second pass only in another notation", {
	tags: "slow",
}, async () => {
	await add("first", await saved("first.csv", known));
	const survey = vi.spyOn(site.datasets.streams, "survey");
	await add("second", await saved("second.csv", records(2)));
	expect(survey).toHaveBeenCalledTimes(1);

	await add("third", await saved("third.csv", withNote(records(3), '"3,4"')));
	expect(survey).toHaveBeenCalledTimes(3);
	expect(["second", "third"].map(accountOf)).toEqual(["second", "third"]);
});

it("a known file is read again in its stored notation", { tags: "slow" }, async () => {
	const path = await saved("first.csv", withNote(known, '"3,4"'));
	await add("first", path);
	const dataset = site.datasets.require("first");
	const set = { ...site.datasets.source(dataset), location: { kind: "file", path } as const };
	const contentIn = async (decimal: "." | ",") =>
		(
			await site.datasets.streams.survey({
				...set,
				split: "raw",
				known: { formats: [] },
				notation: { decimal },
			})
		).content;
	expect(await contentIn(",")).toBe(dataset.content);
	expect(await contentIn(".")).not.toBe(dataset.content);
});
