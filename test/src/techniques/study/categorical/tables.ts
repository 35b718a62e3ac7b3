/** The tables and results of test/vectors/study/categorical.R. */
import { gunzipSync } from "node:zlib";
import { vector } from "../pooledTable.ts";
import type { Row } from "../presentation/publishing.ts";
import { TABLES } from "../trial/trying.ts";

export interface InR {
	readonly names: string[];
	readonly estimates: number[];
	readonly covariance: number[][];
	readonly records: number;
	readonly deviance: number;
	readonly nullDeviance: number;
	readonly aic: number;
	/** The statistic of each term. */
	readonly wald: number[];
	/** That of each term, and then of all. */
	readonly odds: number[];
}

const stored = JSON.parse(String(gunzipSync(vector("categorical.json.gz"))));
export const IN_R: Record<string, Record<string, InR>> = stored.fits;
export const MADE: Row[] = stored.made;

/** The schema lists these alphabetically, which puts the middle one first. */
export const SIZES = ["<=20", "20-50", ">50"];

export const ROTTERDAM: Row[] = TABLES.rotterdam!.pid!.map((_, row) =>
	Object.fromEntries(Object.entries(TABLES.rotterdam!).map(([name, cells]) => [name, cells[row]!])),
);

export const VISITS: Row[] = String(gunzipSync(vector("cohort.csv.gz")))
	.trim()
	.split("\n")
	.slice(1)
	.map((line) => {
		const cells = line.split(",").map(Number);
		return { id: cells[0]!, age: cells[4]!, bili: cells[7]!, stage: cells[9]! };
	});
