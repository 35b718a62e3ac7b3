/** Compares the default models with their references, table by table and against the stated goals. */
import type { Cells } from "../../results/results.ts";
import type { TableFiles } from "../journeys.ts";

type Scores = Readonly<Record<string, number>>;

export interface ComparedTable extends TableFiles {
	/** The package that publishes it. */
	readonly package: string;
	readonly isDevelopment: boolean;
	/** Whether each site holds whole real centers. */
	readonly hasCenters: boolean;
	/** 0 for a numeric label. */
	readonly classes: number;
	readonly siteRows: readonly number[];
	/** The score of each reference model, by its name. */
	readonly exactReferences: { readonly pooled: Scores; readonly smallestSite: Scores };
}

export interface Measurement {
	/** AUC, R² or concordance. Absent if a command failed. */
	readonly score?: number;
	readonly seconds: number;
	/** 1 if one node held the records of all sites. */
	readonly nodes: number;
}

/** A default model is absent if it was not trained. */
export interface Comparison {
	readonly table: ComparedTable;
	readonly exact?: Measurement | undefined;
	readonly private?: Measurement | undefined;
}

/** The goal for private survival models holds from this many records. */
const MIN_PRIVATE_SURVIVAL_ROWS = 5000;

const findBest = (scores: Scores) => Math.max(...Object.values(scores));
const countRows = ({ siteRows }: ComparedTable) => siteRows.reduce((sum, rows) => sum + rows, 0);
export const isSurvival = ({ table }: Comparison) => table.time !== undefined;

/** Returns one row for each goal, with the number of tables that meet it. A failed command meets none. */
export function countGoals(all: readonly Comparison[]): Cells[] {
	const [labeled, survival] = [all.filter((one) => !isSurvival(one)), all.filter(isSurvival)];
	const isWithin = (mode: "exact" | "private", margin: number) => (one: Comparison) =>
		(one[mode]?.score ?? Number.NaN) >= findBest(one.table.exactReferences.pooled) - margin;
	const beatsSmallestSite = (mode: "exact" | "private") => (one: Comparison) =>
		(one[mode]?.score ?? Number.NaN) > findBest(one.table.exactReferences.smallestSite);
	const goals: [string, readonly Comparison[], (one: Comparison) => boolean][] = [
		["Without noise, at most 0.005 behind the best pooled model", labeled, isWithin("exact", 0.005)],
		["Without noise, at most 0.02 behind it", labeled, isWithin("exact", 0.02)],
		["Without noise, ahead of the smallest site's best model", labeled, beatsSmallestSite("exact")],
		[
			"At epsilon 2, ahead of the smallest site's best model without noise",
			labeled.filter((one) => one.private !== undefined),
			beatsSmallestSite("private"),
		],
		[
			"Without noise, at most 0.005 behind the private default",
			all.filter((one) => one.private?.score !== undefined),
			(one) => (one.exact?.score ?? Number.NaN) >= one.private!.score! - 0.005,
		],
		["Survival without noise, at most 0.005 behind a pooled Cox model", survival, isWithin("exact", 0.005)],
		[
			"Survival at epsilon 2, from 5,000 records, at most 0.02 behind it",
			survival.filter(
				(one) => one.private !== undefined && countRows(one.table) >= MIN_PRIVATE_SURVIVAL_ROWS,
			),
			isWithin("private", 0.02),
		],
	];

	return goals.map(([goal, tables, isMet]) => {
		const count = (some: readonly Comparison[]) => `${some.filter(isMet).length} of ${some.length}`;
		const unseen = tables.filter(({ table }) => !table.isDevelopment);
		return { Comparison: goal, "All tables": count(tables), "Unseen tables": count(unseen) };
	});
}

export function buildRow(comparison: Comparison): Cells {
	const { table, exact } = comparison;
	const { pooled, smallestSite } = table.exactReferences;
	const lead = exact?.score === undefined ? undefined : exact.score - findBest(pooled);
	const references = isSurvival(comparison)
		? { "Pooled Cox": formatScore(pooled.cox) }
		: {
				Measure: nameMeasure(table),
				"Pooled regression": formatScore(pooled.regression),
				"Pooled XGBoost": formatScore(pooled.xgboost),
			};
	return {
		Table: `${table.package}::${table.name}${table.isDevelopment ? " †" : ""}${table.hasCenters ? " ‡" : ""}`,
		Records: countRows(table).toLocaleString("en"),
		...references,
		"Smallest site": formatScore(findBest(smallestSite)),
		"Epsilon 2": formatMeasurement(comparison.private),
		"Without noise": formatMeasurement(exact),
		Lead: lead === undefined ? "-" : `${lead < 0 ? "−" : "+"}${Math.abs(lead).toFixed(3)}`,
	};
}

function nameMeasure({ classes }: ComparedTable): string {
	if (classes === 0) return "R²";
	return classes === 2 ? "AUC" : `AUC, ${classes} classes`;
}

function formatScore(score: number | undefined): string {
	return score?.toFixed(3).replace("-", "−") ?? "-";
}

function formatMeasurement(measurement: Measurement | undefined): string {
	if (measurement === undefined) return "-";
	const score = measurement.score === undefined ? "failed" : formatScore(measurement.score);
	return measurement.nodes === 1 ? `${score} §` : score;
}
