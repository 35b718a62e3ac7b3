/** One participant's completed copies of its records. The imputed values never leave it. */
import { hashFields } from "../../../../crypto/primitives/hash.ts";
import { dot } from "../../../statistics/matrices.ts";
import type { StudyTable } from "../contract/table.ts";
import type { Frame } from "../formula/types.ts";
import { Draws } from "./draws.ts";
import { expit, type Intercept, ownIntercept } from "./ownIntercept.ts";
import { type Survey, type Variable, withColumns } from "./survey.ts";

/** An imputed number is that of one of this many records with the closest predictions, as in mice. */
const NEIGHBORS = 5;
/** With fewer donors, in all or for each gap, their own scatter would go unaccounted. */
const [MIN_DONORS, MIN_DONORS_PER_GAP] = [20, 1 / 3];
const MAX_TRIES = 1000;
/** The intercept, the outcome, the cumulative hazard and the offset. Those that a model lacks are 0. */
const OUTCOME_PREDICTORS = 4;

/** A copy's regression of one variable on the others. */
export interface Regression {
	/** One for a number. A category has one for each level but the last: that level against the later ones. */
	readonly drawn: readonly Float64Array[];
	readonly fitted: readonly Float64Array[];
	/** The drawn standard deviation of a number's residuals. */
	readonly deviation: number;
}

/** One step of the chain, which imputes a variable anew in every copy. */
export interface Link {
	readonly variable: number;
	readonly regressions: readonly Regression[];
}

export function predictorCount(widths: readonly number[]): number {
	return widths.reduce((sum, width) => sum + width, OUTCOME_PREDICTORS);
}

export function widthOf({ levels }: Variable): number {
	return levels === undefined ? 1 : levels.length - 1;
}

export class Copies {
	readonly #survey: Survey;
	readonly #table: StudyTable;
	readonly #frame: Frame;
	readonly #width: number;
	/** For each variable: its first predictor, its value in each of the frame's rows, and the rows without one. */
	readonly #columns: readonly { start: number; values: Float64Array; gaps: Uint32Array }[];
	/** Shape [rows, predictors], centered and scaled. The gaps hold the values of one copy at a time. */
	readonly #predictors: Float64Array;
	/** By copy, variable and gap. */
	readonly #imputed: Float64Array[][];
	readonly #draws: Draws;
	#linksTaken = 0;

	constructor(survey: Survey, table: StudyTable, copies: number) {
		const { variables, pool, eligible } = survey;
		this.#survey = survey;
		this.#table = eligible(table);
		this.#frame = pool.frameOf(table);
		this.#width = predictorCount(variables.map(widthOf));
		this.#columns = variables.map(({ column }, at) => {
			const all = table.values(column.name);
			const values = Float64Array.from(this.#frame.sourceRows, (row) => all[row]!);
			const gaps = Uint32Array.from(values.keys()).filter((row) => Number.isNaN(values[row]));
			return { start: predictorCount(variables.slice(0, at).map(widthOf)), values, gaps };
		});

		this.#predictors = outcomePredictors(survey, this.#frame, this.#width);
		for (const [at, { values }] of this.#columns.entries())
			for (let row = 0; row < values.length; row++) this.#encode(at, row, values[row]!);

		// Each block of a streamed dataset needs draws of its own. Missing values have no fixed bits.
		const content = this.#predictors.map((value) => value || 0);
		const key = hashFields(
			"althing/imputed-values/1",
			String(table.organization),
			new Uint8Array(content.buffer),
		);
		this.#draws = new Draws(key);
		this.#imputed = Array.from({ length: copies }, () =>
			variables.map((variable, at) =>
				Float64Array.from(this.#columns[at]!.gaps, () => this.#first(variable)),
			),
		);
	}

	/** Takes the links that are new since the last call. */
	follow(chain: readonly Link[]): this {
		for (const { variable, regressions } of chain.slice(this.#linksTaken))
			for (const [copy, regression] of regressions.entries()) this.#impute(copy, variable, regression);
		this.#linksTaken = chain.length;
		return this;
	}

	/**
	 * Visits each row that has a value of the variable, once for each of the variable's models that the row is in.
	 * @param visit gets the other predictors, which the next row overwrites, and the row's outcome in that model
	 */
	visitObserved(
		copy: number,
		at: number,
		visit: (model: number, others: Float64Array, y: number) => void,
	): void {
		const { values } = this.#columns[at]!;
		const { levels, mean, spread } = this.#survey.variables[at]!;
		const othersOf = this.#reader(copy, at);
		for (let row = 0; row < values.length; row++) {
			const value = values[row]!;
			if (Number.isNaN(value)) continue;
			const others = othersOf(row);
			if (levels === undefined) visit(0, others, (value - mean) / (spread || 1));
			else {
				const own = levels.findIndex(({ code }) => code === value);
				for (let model = 0; model <= own && model < levels.length - 1; model++)
					visit(model, others, Number(model === own));
			}
		}
	}

	/** Returns this participant's intercept in each of a variable's models, or none if the analysis has no such effect. */
	interceptsOf(copy: number, at: number, models: readonly Float64Array[]): Intercept[] {
		if (!this.#survey.adjustsForSites) return [];
		const isLogistic = this.#survey.variables[at]!.levels !== undefined;
		const rows = models.map(() => ({ linear: [] as number[], y: [] as number[] }));
		this.visitObserved(copy, at, (model, others, y) => {
			rows[model]!.linear.push(dot(others, models[model]!));
			rows[model]!.y.push(y);
		});
		return rows.map(({ linear, y }) => ownIntercept(linear, y, isLogistic));
	}

	completed(copy: number): StudyTable {
		const columns = this.#survey.variables.map(({ column: { name } }, at) => {
			const { gaps } = this.#columns[at]!;
			const values = gaps.length === 0 ? this.#table.values(name) : this.#table.values(name).slice();
			for (const [gap, row] of gaps.entries())
				values[this.#frame.sourceRows[row]!] = this.#imputed[copy]![at]![gap]!;
			return [name, values] as const;
		});
		return withColumns(this.#table, new Map(columns));
	}

	/** Returns a function from a row to its predictors in this copy, with 0 for those of the variable itself. */
	#reader(copy: number, at: number): (row: number) => Float64Array {
		for (const [other, { gaps }] of this.#columns.entries())
			for (let gap = 0; gap < gaps.length; gap++)
				this.#encode(other, gaps[gap]!, this.#imputed[copy]![other]![gap]!);

		const { start } = this.#columns[at]!;
		const end = start + widthOf(this.#survey.variables[at]!);
		const others = new Float64Array(this.#width);
		return (row) => {
			for (let j = 0; j < others.length; j++) others[j] = this.#predictors[row * others.length + j]!;
			return others.fill(0, start, end);
		};
	}

	#encode(at: number, row: number, value: number): void {
		const { levels, mean, spread } = this.#survey.variables[at]!;
		const first = row * this.#width + this.#columns[at]!.start;
		if (levels === undefined) this.#predictors[first] = (value - mean) / (spread || 1);
		else
			for (let level = 0; level < levels.length - 1; level++)
				this.#predictors[first + level] = Number(value === levels[level]!.code) - levels[level]!.share;
	}

	/** Draws a starting value from the variable's own distribution. */
	#first(variable: Variable): number {
		if (variable.levels === undefined) return this.#normalValue(variable, 0, 1);
		let rest = this.#draws.uniform();
		for (const { code, share } of variable.levels) {
			rest -= share;
			if (rest < 0) return code;
		}
		return variable.levels[0]!.code;
	}

	#impute(copy: number, at: number, regression: Regression): void {
		const { values, gaps } = this.#columns[at]!;
		if (gaps.length === 0) return;
		const variable = this.#survey.variables[at]!;
		const { levels } = variable;
		const { deviation } = regression;
		const fitted = levels ? [] : this.#withIntercepts(copy, at, regression.fitted, 0);
		const drawn = this.#withIntercepts(copy, at, regression.drawn, deviation);
		const othersOf = this.#reader(copy, at);
		const hasDonors = values.length - gaps.length >= Math.max(MIN_DONORS, MIN_DONORS_PER_GAP * gaps.length);
		const donors =
			hasDonors && !levels ? donorsOf(values, (row) => dot(othersOf(row), fitted[0]!)) : undefined;

		this.#imputed[copy]![at] = Float64Array.from(gaps, (row) => {
			const others = othersOf(row);
			if (levels !== undefined) {
				const level = drawn.findIndex((beta) => this.#draws.uniform() < expit(dot(others, beta)));
				return levels.at(level)!.code;
			}
			const prediction = dot(others, drawn[0]!);
			return donors
				? matched(donors, prediction, this.#draws)
				: this.#normalValue(variable, prediction, deviation);
		});
	}

	/** @param deviation scales the intercepts' posterior, so 0 gives its mode */
	#withIntercepts(copy: number, at: number, models: readonly Float64Array[], deviation: number) {
		const own = this.interceptsOf(copy, at, models).map(
			({ value, precision }) => value + (deviation * this.#draws.normal()) / Math.sqrt(precision),
		);
		return models.map((beta, model) => beta.with(0, beta[0]! + (own[model] ?? 0)));
	}

	/** Draws from a normal distribution on the scale of the predictors, truncated to the values that the column can have. */
	#normalValue(variable: Variable, center: number, deviation: number): number {
		const { column, mean, spread, isWhole, isPositive } = variable;
		const [least, largest] = "bounds" in column ? column.bounds : [0, 1];
		const rounded = (value: number) => (isWhole ? Math.round(value) : value);
		for (let tries = 0; tries < MAX_TRIES; tries++) {
			const value = rounded(mean + spread * (center + deviation * this.#draws.normal()));
			if (value >= least && value <= largest && (value > 0 || !isPositive)) return value;
		}
		// The prediction is far outside the column's range.
		return rounded(mean);
	}
}

/** Returns the predictors with only their first columns filled. White and Royston (2009) give those for survival. */
function outcomePredictors({ pool, hasBothStatuses }: Survey, frame: Frame, width: number): Float64Array {
	const { design, response, offset } = pool;
	const hazard = design.time && cumulativeHazards(frame);
	const predictors = new Float64Array(frame.rows * width);
	for (let row = 0; row < frame.rows; row++) {
		const y = frame.y[row]!;
		const outcome = hazard ? Number(hasBothStatuses) * y : (y - response.mean) / (response.spread || 1);
		const exposure = (frame.offset[row]! - offset.mean) / (offset.spread || 1);
		predictors.set([1, outcome, hazard?.[row] ?? 0, exposure], row * width);
	}
	return predictors;
}

/** Returns the Nelson-Aalen estimate of these rows at each row's time. */
function cumulativeHazards({ rows, time, y }: Frame): Float64Array {
	const order = Uint32Array.from(time.keys()).sort((a, b) => time[a]! - time[b]!);
	const hazards = new Float64Array(rows);
	for (let first = 0, end = 0, hazard = 0; first < rows; first = end) {
		for (; end < rows && time[order[end]!] === time[order[first]!]; end++)
			hazard += y[order[end]!]! / (rows - first);
		for (let at = first; at < end; at++) hazards[order[at]!] = hazard;
	}
	return hazards;
}

/** The observed values, in ascending order of their predictions. */
interface Donors {
	readonly predictions: Float64Array;
	readonly values: Float64Array;
}

function donorsOf(values: Float64Array, predict: (row: number) => number): Donors {
	const predictions = values.map((value, row) => (Number.isNaN(value) ? value : predict(row)));
	const order = Uint32Array.from(values.keys())
		.filter((row) => !Number.isNaN(values[row]))
		.sort((a, b) => predictions[a]! - predictions[b]!);
	return {
		predictions: Float64Array.from(order, (row) => predictions[row]!),
		values: Float64Array.from(order, (row) => values[row]!),
	};
}

/** Predictive mean matching (Little, 1988). Donors with equal predictions are equally likely. */
function matched({ predictions, values }: Donors, prediction: number, draws: Draws): number {
	let above = countWhile(predictions, (one) => one < prediction);
	let below = above - 1;
	let chosen = 0;
	for (let rank = draws.index(NEIGHBORS); rank >= 0; rank--) {
		const isBelow =
			prediction - (predictions[below] ?? -Infinity) < (predictions[above] ?? Infinity) - prediction;
		chosen = isBelow ? predictions[below--]! : predictions[above++]!;
	}
	const first = countWhile(predictions, (one) => one < chosen);
	return values[first + draws.index(countWhile(predictions, (one) => one <= chosen) - first)]!;
}

function countWhile(ascending: Float64Array, holds: (value: number) => boolean): number {
	let [low, high] = [0, ascending.length];
	while (low < high) {
		const middle = (low + high) >>> 1;
		if (holds(ascending[middle]!)) low = middle + 1;
		else high = middle;
	}
	return low;
}
