/** Compares a fit with one that a script in test/vectors/study has stored. */
import { gunzipSync } from "node:zlib";
import { expect } from "vitest";
import type { Fit } from "#src/techniques/study/contract/answer.ts";
import { vector } from "../pooledTable.ts";
import type { Row } from "../presentation/publishing.ts";

interface StoredFit {
	readonly names: string[];
	readonly estimates: number[];
	readonly covariance: number[][];
	readonly records: number;
}

export function readStored(name: string) {
	return JSON.parse(String(gunzipSync(vector(`${name}.json.gz`))));
}

/** Reads these columns of a table in test/vectors/study. */
export function readRows(name: string, columns: readonly string[]): Row[] {
	const [header, ...lines] = String(gunzipSync(vector(`${name}.csv.gz`)))
		.trim()
		.split("\n")
		.map((line) => line.split(","));
	const readCell = (text: string) => {
		if (text === "NA" || text === "") return null;
		return Number.isNaN(Number(text)) ? text : Number(text);
	};
	return lines.map((cells) =>
		Object.fromEntries(columns.map((one) => [one, readCell(cells[header!.indexOf(one)]!)])),
	);
}

/** The estimates and the covariance agree within 5e-6 standard errors. */
export function expectAgreement(fit: Fit, stored: StoredFit): void {
	expect(fit.coefficients.map(({ term }) => term)).toEqual(stored.names);
	expect(fit.records).toBe(stored.records);

	const errors = stored.covariance.map((row, j) => Math.sqrt(row[j]!));
	for (const [j, { term, estimate }] of fit.coefficients.entries()) {
		expect((estimate! - stored.estimates[j]!) / errors[j]!, term).toBeCloseTo(0, 5);
		for (const [k, entry] of fit.covariance[j]!.entries())
			expect((entry! - stored.covariance[j]![k]!) / (errors[j]! * errors[k]!), term).toBeCloseTo(0, 5);
	}
}
