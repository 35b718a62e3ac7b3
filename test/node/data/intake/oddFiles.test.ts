/** One file of a folder that differs from the others is named. */
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { Site } from "../deliveries/site.ts";
import { numbers } from "../deliveries/visits.ts";
import { shareReaders } from "../sharedReaders.ts";

shareReaders();

const site = new Site();
beforeAll(() => site.start());
afterAll(() => site.end());

let count = 0;

/** Returns a file whose rows have ids of their own. */
const table = (header: string, cells: readonly string[], separator = ",") =>
	[`id${separator}${header}`, ...cells.map((cell) => `r${count++}${separator}${cell}`), ""].join("\n");

async function warningsOf(files: Record<string, string>, columns: object, more = {}, schema = {}) {
	const name = `folder-${count++}`;
	for (const [file, text] of Object.entries(files)) await site.write(`${name}/${file}`, text);
	const features = { scale: "unit", columns };
	const description = { name, label: { kind: "none" }, features, ignore: ["id"], ...schema };
	await site.datasets.add({ name, path: site.path(name), description, ...more });
	await vi.waitUntil(() => site.datasets.get(name), { timeout: 100_000 });

	const { warnings = [] } = await site.datasets.show({ name }, { caller: { role: "admin" } } as never);
	return warnings.filter((warning) => !warning.includes("budget"));
}

describe("a format that only other files show", () => {
	const LIMIT = { limit: { kind: "number", bounds: [0, 20_000] } };
	const SEEN = { seen: { kind: "date", bounds: ["2020-01-01", "2030-01-01"] } };
	const limits = (separator: string) => ({
		"1.csv": table("limit", ["3606.0", "4100.0"], separator),
		"2.csv": table("limit", ["3.606", "4.100"], separator),
		"3.csv": table("limit", ["3606", "4100"], separator),
	});
	const days = (mark: string, months = 1) =>
		Object.fromEntries(
			numbers(0, 28 * months).map((i) => {
				const date = [(i % 28) + 1, Math.floor(i / 28) + 1, 2024].join(mark);
				return [`${100 + i}.csv`, table("seen", [date, date])];
			}),
		);

	it("names the file, the column and the flag", async () => {
		expect(await warningsOf(limits(";"), LIMIT)).toEqual([
			expect.stringMatching(/^Column "limit" .* a decimal point.* in 2\.csv do not show it.* --decimal /),
		]);
	});

	it("is named in a folder of persons", async () => {
		const warnings = await warningsOf(limits(";"), LIMIT, {}, { person: "id", ignore: undefined });
		expect(warnings.join()).toContain("in 2.csv do not show it");
	});

	it("gives daily files one warning", async () => {
		// On the first of January, the order makes no difference.
		expect(await warningsOf(days("/", 6), SEEN)).toEqual([
			expect.stringMatching(/day first.* in 101\.csv, .*110\.csv and 56 more do not.* --date-format /),
		]);
	});

	it("is no warning once it is stated", async () => {
		expect(await warningsOf(limits(";"), LIMIT, { decimal: "point" })).toEqual([]);
		expect(await warningsOf(days("/"), SEEN, { dateFormat: "dmy" })).toEqual([]);
	});

	it("is no warning if it is the convention", async () => {
		expect(await warningsOf(limits(","), LIMIT)).toEqual([]);
		expect(await warningsOf(days("."), SEEN)).toEqual([]);
	});

	it("is a warning if it overrules the convention", async () => {
		const files = { ...limits(","), "1.csv": table("limit", ['"3606,5"', '"4100,5"']) };
		expect((await warningsOf(files, LIMIT)).join()).toMatch(/decimal comma.* in 2\.csv do not/);
	});
});
