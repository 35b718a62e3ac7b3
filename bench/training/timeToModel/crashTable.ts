/** The README's table of crashed cars, at any size. test/journeys/tables/README.md has its source. */
import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";

const FILE = new URL("../../../test/journeys/tables/nassCDS.csv.gz", import.meta.url);
export const README_ROWS = 26_217;
export const COLUMNS = ["--label", "dead", "--ignore", "injSeverity"];

/**
 * Returns one CSV text for each site, with the rows dealt in turn. Rows beyond the real ones are copies with a new row
 * number, a new case id, and a sampling weight that differs by up to 5 %, so that none is a duplicate.
 */
export function buildCrashTables(rows: number, sites: number): string[] {
	const [header, ...real] = gunzipSync(readFileSync(FILE)).toString("utf8").trimEnd().split("\n");
	const [weight, caseId] = ["weight", "caseid"].map((name) => header!.split(",").indexOf(name));
	const random = seededRandomForTests(1);
	const tables = Array.from({ length: sites }, () => [header]);
	for (let row = 0; row < rows; row++) {
		const cells = real[row % real.length]!.split(",");
		const copy = Math.floor(row / real.length);
		if (copy > 0) {
			cells[0] = String(row + 1);
			cells[weight!] = (Number(cells[weight!]) * (0.95 + 0.1 * random())).toFixed(3);
			cells[caseId!] += `:${copy}`;
		}
		tables[row % sites]!.push(cells.join(","));
	}
	return tables.map((lines) => `${lines.join("\n")}\n`);
}
