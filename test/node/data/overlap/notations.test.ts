/** A cell that tips a file's notation opens no second budget for known records. */
import { dirname } from "node:path";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";
import { Site } from "../deliveries/site.ts";

const COLUMNS = ["a", "b", "c", "d"];
const slow = { tags: "slow" };

function records(seed: number) {
	const random = seededRandomForTests(seed);
	return Array.from({ length: 400 }, () => ["well", ...COLUMNS.map(() => (1 + 8 * random()).toFixed(3))]);
}
const withNote = (rows: string[][], note: string) => rows.with(0, rows[0]!.with(0, note));
const known = records(1);
const tipped = withNote(known, '"3,4"');

let site: Site;
beforeEach(async () => {
	site = new Site();
	await site.start();
});
afterEach(() => site.end());

const saved = (name: string, rows: string[][], separator = ",", names = COLUMNS) =>
	site.write(name, [["note", ...names], ...rows].map((row) => row.join(separator)).join("\n"));
const accountOf = (name: string) => site.budgets.ledger.account(name)?.id;

function add(name: string, path: string, names = COLUMNS, more = {}) {
	const columns = Object.fromEntries(names.map((one) => [one, { kind: "number", bounds: [0, 10] }]));
	const features = { scale: "unit", columns };
	return site.add(name, {
		path,
		...more,
		description: { name, label: { kind: "none" }, features, ignore: ["note"] },
	});
}

/** Earlier releases sketched a file in the notation that its first cells vote for, as a known one still is. */
async function addAsBefore(name: string, path: string, more = {}) {
	const { streams } = site.datasets;
	const survey = streams.survey.bind(streams);
	const spy = vi.spyOn(streams, "survey").mockImplementation(async (set) => {
		const surveyed = await survey(set);
		const { sketch } = await survey({ ...set, location: surveyed.location, known: {} });
		return { ...surveyed, sketch };
	});
	await add(name, path, COLUMNS, more);
	spy.mockRestore();
}

describe.each([
	["this", add],
	["an earlier", addAsBefore],
])("records that %s release read beside a note 3,4", slow, (_, addTipped) => {
	beforeEach(async () => addTipped("first", await saved("first.csv", tipped)));

	it("share their budget as a file and as a folder", async () => {
		await add("file", await saved("second.csv", known));
		await saved("parts/1.csv", known.slice(0, 100));
		await add("folder", dirname(await saved("parts/2.csv", known.slice(100, 200))));
		expect(["file", "folder"].map(accountOf)).toEqual(["first", "first"]);
	});

	it("are refused as a delivery", async () => {
		const path = await saved("again.csv", known);
		await expect(site.extend("first", { path })).rejects.toMatchObject({ code: "data.known_records" });
	});
});

describe("known records share their budget", slow, () => {
	it("as JSON", async () => {
		await add("first", await saved("first.csv", tipped));
		const lines = known.map(([note, ...cells]) => ({
			note,
			...Object.fromEntries(cells.map((cell, i) => [COLUMNS[i], Number(cell)])),
		}));
		await add("second", await site.write("second.json", JSON.stringify(lines)));
		expect(accountOf("second")).toBe("first");
	});

	it("under other column names, after their dataset's name was used again", async () => {
		const names = ["w", "x", "y", "z"];
		await add("first", await saved("first.csv", tipped));
		await site.datasets.remove({ name: "first" });
		await add("first", await saved("other.csv", records(3)));
		await add("second", await saved("second.csv", known, ",", names), names);
		expect(accountOf("second")).toBe("first");
	});

	it("under other column names, if an earlier release took their decimal commas for groups", async () => {
		const names = ["w", "x", "y", "z"];
		const german = known.map((row) => row.map((cell) => cell.replace(".", ",")));
		const stated = { formats: Object.fromEntries(COLUMNS.map((one) => [one, { decimal: "comma" }])) };
		await addAsBefore("first", await saved("first.csv", german, ";"), stated);
		await site.datasets.remove({ name: "first" });
		await add(
			"first",
			await saved(
				"other.csv",
				records(3).map((row) => row.map((cell) => `${cell.replace(".", ",")}0`)),
				";",
			),
		);
		const formats = Object.fromEntries(names.map((one) => [one, { decimal: "comma" }]));
		await add("second", await saved("second.csv", german.slice(1), ";", names), names, { formats });
		expect(accountOf("second")).toBe("first");
	});

	it("after an unclosed quote between tabs", async () => {
		const german = known.map((row) => row.map((cell) => `${cell.replace(".", ",")}0`));
		await add("first", await saved("first.tsv", german, "\t"));
		const quoted = await saved("second.tsv", withNote(german, '"dizzy'), "\t");
		await add("second", quoted, COLUMNS, { layout: ["literal-quotes"] });
		expect(accountOf("second")).toBe("first");
	});
});

it("other records get their own budget, and a second pass only in another notation", slow, async () => {
	await add("first", await saved("first.csv", known));
	const survey = vi.spyOn(site.datasets.streams, "survey");
	await add("second", await saved("second.csv", records(2)));
	expect(survey).toHaveBeenCalledTimes(1);

	await add("third", await saved("third.csv", withNote(records(3), "13/01/2020")));
	expect(survey).toHaveBeenCalledTimes(3);
	expect(["second", "third"].map(accountOf)).toEqual(["second", "third"]);
});

it("a known file is read again in its stored notation", slow, async () => {
	const path = await saved("first.csv", tipped);
	await add("first", path);
	const dataset = site.datasets.require("first");
	const set = { ...site.datasets.source(dataset), location: { kind: "file", path }, split: "raw" } as const;
	const contentIn = async (decimal: "." | ",") =>
		(await site.datasets.streams.survey({ ...set, known: { formats: [] }, notation: { decimal } })).content;
	expect(await contentIn(",")).toBe(dataset.content);
	expect(await contentIn(".")).not.toBe(dataset.content);
});
