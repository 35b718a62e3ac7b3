/** The six multi-centre tables with their analyses, and the comparison of an answer with R's pooled result. */
import { readFileSync } from "node:fs";
import { parse } from "yaml";
import type { AnalysisAnswer, TableOneRow } from "#src/techniques/study/contract/answer.ts";
import { columnOf, readTable, selectRows } from "../tables.ts";
import references from "./references.json" with { type: "json" };

interface Paper {
	readonly centre: string;
	readonly columns: readonly string[];
	readonly analyses: readonly { readonly name: string; readonly formula?: string }[];
}

type Quantity = readonly [name: string, value: number | null];
type References = Record<string, Record<string, [name: string, value: number, unit: number][]>>;

export const PAPERS: Record<string, Paper> = parse(
	readFileSync(new URL("papers.yaml", import.meta.url), "utf8"),
);

/**
 * In standard errors. A common baseline is approximate. A rounded mean of n values is off by at most 2.5/n standard
 * deviations, and the smallest group with such a mean has 38.
 */
const TOLERANCE = { equal: 1e-4, close: 0.2, rounded: 2.5 / Math.sqrt(38) };

/** Apart from the curves, all other analyses equal R's. docs/reference/study-accuracy.md says why these do not. */
const EXCEPTIONS: Record<string, Record<string, string>> = {
	indo_rct: { random: "refused", effects: "refused" },
	bmt: { main: "close" },
	cancer: { table: "close", main: "close" },
	medpar: { random: "refused" },
};

export function expectedOutcomes(table: string): string[] {
	return PAPERS[table]!.analyses.map(
		({ name }) => EXCEPTIONS[table]?.[name] ?? (name === "curves" ? "grouped" : "equal"),
	);
}

/** Returns each centre's CSV file. A record without a centre is at none. */
export function centreFiles(name: string): string[] {
	const csv = readTable(name);
	const centres = columnOf(csv, PAPERS[name]!.centre);
	return [...new Set(centres)].filter(Boolean).map((own) => selectRows(csv, (row) => centres[row] === own));
}

export function compareWithR(table: string, answer: AnalysisAnswer): string {
	if ("refused" in answer) return "refused";

	const found = new Map(quantitiesIn(answer));
	const expected = (references as unknown as References)[table]![answer.name!]!;
	if ("curves" in answer) {
		// Grouped times are within 0.01 from 500 records a group, and a curve may end before a time.
		const tolerance = Math.max(0.01, ...answer.curves.map(({ records }) => 5 / records!));
		const far = expected.find(([name, value]) => Math.abs((found.get(name) ?? value) - value) > tolerance);
		return far ? `${far[0]} is ${found.get(far[0])}` : "grouped";
	}

	const deviations = expected.map(
		([name, value, unit]) => [name, Math.abs((found.get(name) ?? Infinity) - value) / unit] as const,
	);
	const [name, largest] = deviations.sort(([, a], [, b]) => b - a)[0]!;
	if (largest < TOLERANCE.equal) return "equal";
	if (largest < TOLERANCE.close) return "close";
	return "rows" in answer && largest < TOLERANCE.rounded ? "rounded" : `${name} is off by ${largest}`;
}

function quantitiesIn(answer: AnalysisAnswer): Quantity[] {
	if ("coefficients" in answer)
		return answer.coefficients.flatMap(({ term, estimate, standardError }): Quantity[] => [
			[term, estimate],
			[`${term} SE`, standardError],
		]);
	if ("curves" in answer)
		return answer.curves.flatMap(({ atTimes = [] }, at) =>
			atTimes.map(({ time, estimate }): Quantity => [`group ${at + 1} at ${time}`, estimate]),
		);
	return "rows" in answer ? answer.rows.flatMap(summariesIn) : [];
}

function summariesIn(row: TableOneRow): Quantity[] {
	if (row.kind === "withheld") return [];
	return row.groups.flatMap((group, at): Quantity[] => {
		const name = `${row.column} in group ${at + 1}`;
		if ("levels" in group)
			return group.levels.map(({ count }, level) => [`${name} level ${level + 1}`, count]);
		return [
			[`${name} mean`, group.mean],
			[`${name} SD`, group.standardDeviation],
			[`${name} median`, group.median],
		];
	});
}
