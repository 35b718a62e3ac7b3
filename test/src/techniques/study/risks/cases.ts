/** The tables and the results of test/vectors/study/risks.R. */
import { readFileSync } from "node:fs";
import { expect } from "vitest";
import type { AnalysisResult } from "#src/techniques/study/contract/answer.ts";
import type { GroupComparison } from "#src/techniques/study/contract/contrasts.ts";
import { publish, type Row } from "../presentation/publishing.ts";
import { PAPER_TABLES, TABLES, type Table } from "../trial/trying.ts";

type Numbers = Record<string, number[]>;

export const inR: Record<string, Numbers> = JSON.parse(
	readFileSync(new URL("../../../../vectors/study/risks.json", import.meta.url), "utf8"),
);

function listRows(table: Table): Row[] {
	const sites = [...new Set(table.site)].sort();
	return Object.values(table)[0]!.map((_, row) => ({
		...Object.fromEntries(Object.entries(table).map(([name, cells]) => [name, cells[row]!])),
		...(table.site && { site: sites.indexOf(table.site[row]!) }),
		w: 0.5 + (row % 4),
	}));
}

export const lung = listRows(TABLES.lung!);
export const veteran = listRows(TABLES.veteran!);
export const pbc = listRows(TABLES.pbc!);
export const colon = listRows(TABLES.colon!).flatMap(({ id: _, etype, ...row }) =>
	etype === 2 ? [row] : [],
);
export const rotterdam = listRows(TABLES.rotterdam!);
export const mgus = listRows(PAPER_TABLES.mgus2!);
export const bmt = listRows(PAPER_TABLES.bmt!);

/** The first record has by far the largest x. */
export const OUTLIER: Row[] = Array.from({ length: 300 }, (_, at) => {
	const [x, dose] = [at === 0 ? 5 : (at % 23) / 11 - 1, at % 5];
	return { x, dose, y: Number((37 * at) % 100 < 100 / (1 + Math.exp(1 - x - dose / 2))) };
});

export function standardizeAt(doses: readonly number[]) {
	return { kind: "glm", formula: "y ~ x + dose", standardize: doses.map((dose) => ({ dose })) };
}

export function run<Result extends AnalysisResult>(
	rows: readonly Row[],
	analysis: object,
	blockUnits?: number,
) {
	return publish<Result>(rows, analysis, { blockUnits });
}

export function listCodes({ warnings }: AnalysisResult): string[] {
	return warnings.map(({ code, facts }) => [code, facts?.variant ?? []].flat().join("/"));
}

/** Returns the largest difference, with each as a share of its unit. The default unit is the expected value. */
export function findGap(
	actual: readonly (number | null)[],
	expected: readonly number[],
	units = expected,
): number {
	expect(actual).toHaveLength(expected.length);
	return Math.max(
		...expected.map((value, at) => Math.abs(((actual[at] ?? Number.NaN) - value) / units[at]!)),
	);
}

export function expectComparison(
	{ estimates, contrasts }: GroupComparison,
	expected: Numbers,
	tolerance = 1e-6,
): void {
	const actual = [estimates, contrasts].flatMap((values) => [
		...values.map(({ estimate }) => estimate),
		...values.map(({ standardError }) => standardError),
	]);
	const { estimates: values, errors, contrasts: differences, contrastErrors } = expected;
	expect(findGap(actual, [values!, errors!, differences!, contrastErrors!].flat())).toBeLessThan(tolerance);
}
