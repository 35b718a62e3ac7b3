/** Series of ordinary deliveries, with and without repeated rows. */
import { afterEach, beforeEach, expect, it } from "vitest";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";
import { Site } from "../deliveries/site.ts";
import { numbers, PLAIN, visits } from "../deliveries/visits.ts";
import { shareReaders } from "../sharedReaders.ts";

shareReaders();

let site: Site;
beforeEach(async () => {
	site = new Site();
	await site.start();
});
afterEach(() => site.end());

const listPlain = (rows: readonly number[]) =>
	visits(rows)
		.replace(/^[^,]+,/gm, "")
		.trim()
		.split("\n")
		.slice(1);
const numberRows = (header: string, rows: readonly string[]) =>
	`${header},x,y,ill\n${rows.map((row, at) => `${at + 1},${row}\n`).join("")}`;
const deliver = async (file: string, text: string) =>
	site.extend("t", { path: await site.write(file, text) }).then(
		({ newAccount }) => (newAccount ? "own budget" : "earlier budget"),
		(error) => `${error.code}: ${error.message.slice(0, 70)}`,
	);

it.each(["row", '""'])(
	"accepts small deliveries whose column %s restarts at 1",
	{ tags: "slow" },
	async (header) => {
		const random = seededRandomForTests(1);
		const drawPatient = () =>
			`${30 + Math.floor(50 * random())},${Number(random() < 0.5)},${random() < 0.5 ? "no" : "yes"}`;
		const draw = (rows: number) => numberRows(header, Array.from({ length: rows }, drawPatient));
		const description = header === "row" ? { ...PLAIN, ignore: ["row"] } : PLAIN;
		await site.add("t", { path: await site.write("0.csv", draw(200)), description });
		const outcomes = [];
		for (const month of numbers(1, 18)) outcomes.push(await deliver(`${month}.csv`, draw(20)));
		expect(outcomes.filter((outcome) => !outcome.endsWith(" budget"))).toEqual([]);
	},
);

it.each(["row", '""'])(
	"refuses 30 repeated rows although column %s restarts at 1",
	{ tags: "slow" },
	async (header) => {
		const description = header === "row" ? { ...PLAIN, ignore: ["row"] } : PLAIN;
		const path = await site.write("0.csv", numberRows(header, listPlain(numbers(0, 1000))));
		await site.add("t", { path, description });
		expect(await deliver("1.csv", numberRows(header, listPlain(numbers(970, 1000))))).toMatch(
			/known_records/,
		);
	},
);

it("refuses 60 repeated rows between two large deliveries", { tags: "slow" }, async () => {
	const write = (rows: readonly number[]) => `x,y,ill\n${listPlain(rows).join("\n")}\n`;
	await site.add("t", { path: await site.write("0.csv", write(numbers(0, 100_000))), description: PLAIN });
	expect(await deliver("1.csv", write(numbers(99_940, 100_000)))).toMatch(/known_records/);
});
