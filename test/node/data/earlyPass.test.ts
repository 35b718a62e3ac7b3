/** A large file is surveyed under the formats of its first records, with the result of deciding them first. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it, vi } from "vitest";
import { examined } from "#node/data/sources/openLocation.ts";
import { SurveyTotals } from "#node/data/streaming/registration/surveyTotals.ts";
import { surveySet } from "#node/data/streaming/surveySet.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { SETTINGS, unread } from "./reading.ts";

const ROWS = 200_000;
const columns = {
	dose: { kind: "number", bounds: [0, 100], missing: 1 },
	seen: { kind: "date", bounds: ["2010-01-01", "2030-01-01"] },
};
const description = datasetSchemaShape.parse({ name: "visits", features: { scale: "unit", columns } });
const key = new Uint8Array(32).fill(7);
const set = { description, splitKey: key, sketchKey: key, split: "occurrences", settings: SETTINGS } as const;
const { signal } = new AbortController();

const folder = await mkdtemp(join(tmpdir(), "althing-early-pass-"));
afterAll(() => rm(folder, { recursive: true }));

async function saved(doseOf: (row: number) => string) {
	const lines = Array.from(
		{ length: ROWS },
		(_, row) => `${doseOf(row)};${1 + (row % 28)}/${1 + (row % 11)}/2020`,
	);
	const path = join(await mkdtemp(join(folder, "file-")), "visits.csv");
	await writeFile(path, `dose;seen\n${lines.join("\n")}`);
	return unread(path);
}

it.for<[string, (row: number) => string, number]>([
	["the first records show the formats", (row) => ["1.5", "", "-0", "1200", "1.250", "1e2"][row % 6]!, 1],
	["only later records show a decimal comma", (row) => (row < 5000 ? "3" : ["1,5", "1,250"][row % 2]!), 2],
	["too many cells differ", (row) => `${row}`, 2],
])("gives the same survey if %s", { tags: "slow" }, async ([, doseOf, passes]) => {
	const file = await saved(doseOf);
	const read = vi.spyOn(SurveyTotals.prototype, "read");
	const { location, summary, sketch, ...counts } = await surveySet({ ...set, location: file }, signal);
	expect(read).toHaveBeenCalledTimes(passes);
	read.mockRestore();

	const decided = await examined(file, description, SETTINGS);
	const later = await surveySet({ ...set, location: decided.location, known: {} }, signal);
	expect(location).toEqual({ ...decided.location, digest: expect.any(String), version: expect.any(String) });
	expect(later).toMatchObject(counts);
	expect(summary).toEqual({
		...later.summary,
		...(decided.warnings.length > 0 && { warnings: decided.warnings }),
	});
	expect(sketch?.digests.join()).toBe(later.sketch?.digests.join());
});

it("refuses a last record that contradicts the first ones", { tags: "slow" }, async () => {
	const location = await saved((row) => (row === ROWS - 1 ? "1,5" : "1.5"));
	await expect(surveySet({ ...set, location }, signal)).rejects.toThrow(
		`1 written otherwise (line ${ROWS + 1})`,
	);
});
