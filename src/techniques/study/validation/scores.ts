/** Scored tables: a site's complete records, reduced to the columns `score`, `outcome` and `time`. */
import { exp } from "#src/statistics/elementary.ts";
import { dot } from "#src/statistics/matrices.ts";
import type { ModelType } from "../contract/answer.ts";
import type { View } from "../contract/composition.ts";
import type { StudySetting, StudyTable } from "../contract/table.ts";
import type { Design } from "../formula/types.ts";
import type { Moments } from "../regression/moments.ts";
import { isBeyond } from "../survival/timeGrid.ts";

/** The public facts of a validation. */
export interface Scoring {
	readonly type: Exclude<ModelType, "poisson">;
	readonly design: Design;
	readonly setting: StudySetting;
	/** Present for a Cox model. */
	readonly horizon: number | undefined;
}

/** What is known about the scored records. */
export interface Scored extends Scoring {
	readonly records: number;
	/** Whether any person has several of them. */
	readonly hasRepeats: boolean;
	/** Whether the totals are revealed. Otherwise they are one site's, and stay there. */
	readonly isPooled: boolean;
	readonly score: Moments;
}

/** A record's score is its linear predictor, with its offset, plus `shift`. */
export interface Predictor {
	/** One for each term of the design. */
	readonly beta: Float64Array;
	/** The logarithm of a Cox model's baseline cumulative hazard at the horizon, and otherwise 0. */
	readonly shift: number;
}

/** @param predictors by site; a site without one has no rows */
export function scoredView({ design, horizon }: Scoring, predictors: ReadonlyMap<number, Predictor>): View {
	return (table) => {
		const predictor = predictors.get(table.organization);
		if (predictor === undefined) return withoutRows(table);

		const { beta, shift } = predictor;
		const { rows, x, y, time, offset, unitStarts } = design.frame(table);
		const columns: Record<string, Float64Array> = {
			score: offset.map(
				(own, row) => own + shift + dot(beta, x.subarray(row * beta.length, (row + 1) * beta.length)),
			),
			outcome: y.map((value, row) => (isBeyond(time[row]!, horizon) ? 0 : value)),
			time: time.map((value) => Math.min(value, horizon ?? 0)),
		};
		const values = (name: string) => columns[name]!;
		return { ...table, rows, unitStarts, values, codes: values, outside: () => 0 };
	};
}

/** Returns the view in which only these sites have rows. */
export function onlySites(sites: readonly number[]): View {
	return (table) => (sites.includes(table.organization) ? table : withoutRows(table));
}

function withoutRows(table: StudyTable): StudyTable {
	const values = () => new Float64Array(0);
	return { ...table, rows: 0, unitStarts: Uint32Array.of(0), values, codes: values, outside: () => 0 };
}

/** Returns the risk that a score predicts, or for a linear model the outcome. */
export function predictionOf(score: number, { type }: Scoring): number {
	if (type === "gaussian") return score;
	return type === "cox" ? 1 - exp(-exp(score)) : 1 / (1 + exp(-score));
}

/** Records with an event are in class 1, and the others in class 0. A linear model has only class 0. */
export function classesOf({ type }: Scoring): { count: number; of(table: StudyTable): Float64Array } {
	if (type === "gaussian") return { count: 1, of: ({ rows }) => new Float64Array(rows) };
	return { count: 2, of: (table) => table.values("outcome") };
}
