/** One participant's completed copies of its records. The imputed values never leave it. */
import { hashFields } from "#crypto/primitives/hash.ts";
import { fromLogit } from "#src/learning/performance/intervals.ts";
import { dot } from "#src/statistics/matrices.ts";
import type { StudyTable } from "../contract/table.ts";
import type { Frame } from "../formula/types.ts";
import { Draws } from "./draws.ts";
import { GappyNumber, standardizer } from "./gappyNumber.ts";
import { type Intercept, ownIntercept } from "./ownIntercept.ts";
import { isAtLevel, type Survey, type Variable, withColumns } from "./survey.ts";

/** The intercept, the outcome, the cumulative hazard and the offset. Those that a model lacks are 0. */
const OUTCOME_PREDICTORS = 4;
/** The products of the imputed values with those predictors, and with themselves. */
export const GAP_SUMS = OUTCOME_PREDICTORS + 1;

/** A copy's regression of one variable on the others' predictors. */
export interface Regression {
	readonly drawn: Float64Array;
	readonly fitted: Float64Array;
	/** The drawn standard deviation of a number's residuals, or 1 for a category. */
	readonly deviation: number;
}

/** One step of the chain, which imputes a variable anew in every copy. */
export interface Link {
	readonly variable: number;
	/** By copy and model. A number has one model, and a category one for each level but the last, against the later ones. */
	readonly regressions: readonly (readonly Regression[])[];
}

/** An organization's intercepts in one copy's models, at their fitted and their drawn coefficients. */
export type Shifts = Readonly<Record<"fitted" | "drawn", readonly number[]>>;

/** What a block takes from all of its organization's records (streamed.ts). */
export interface Streamed {
	readonly hazardAt: ((time: number) => number) | undefined;
	/** By link and copy. Undefined if the organization has no intercepts of its own. */
	readonly shifts: readonly (readonly Shifts[])[] | undefined;
}

/** A variable in the frame's rows. */
interface Column {
	/** The index of its first predictor. */
	readonly start: number;
	readonly values: Float64Array;
	/** The rows without a value. */
	readonly gaps: Uint32Array;
	/** Present for a number that has gaps here. */
	readonly number: GappyNumber | undefined;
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
	readonly #columns: readonly Column[];
	/** Shape [rows, predictors], centered and scaled. The gaps hold the values of one copy at a time. */
	readonly #predictors: Float64Array;
	/**
	 * By copy, variable and gap. A variable is absent until its first link, and until then it is no predictor, so the
	 * chain starts from values that already agree with the outcome.
	 */
	readonly #imputed: (Float64Array | undefined)[][];
	readonly #draws: Draws;
	readonly #shifts: Streamed["shifts"];
	#linksTaken = 0;

	/** @param streamed present if the table is a block */
	constructor(survey: Survey, table: StudyTable, copies: number, streamed?: Streamed) {
		const { variables, pool, eligible } = survey;
		this.#survey = survey;
		this.#shifts = streamed?.shifts;
		this.#table = eligible(table);
		this.#frame = pool.frameOf(table);
		this.#width = predictorCount(variables.map(widthOf));
		this.#columns = variables.map((variable, at) => {
			const all = table.values(variable.column.name);
			const values = Float64Array.from(this.#frame.sourceRows, (row) => all[row]!);
			const gaps = Uint32Array.from(values.keys()).filter((row) => Number.isNaN(values[row]));
			const number =
				gaps.length > 0 && !variable.levels
					? new GappyNumber(variable, values, streamed !== undefined)
					: undefined;
			return { start: predictorCount(variables.slice(0, at).map(widthOf)), values, gaps, number };
		});

		this.#predictors = outcomePredictors(survey, this.#frame, this.#width, streamed);
		const rows = Uint32Array.from(this.#frame.sourceRows.keys());
		for (const [at, { values }] of this.#columns.entries()) this.#encode(at, rows, values);

		// Each block of a streamed dataset needs draws of its own. Missing values have no fixed bits.
		const content = this.#predictors.map((value) => value || 0);
		const key = hashFields(
			"althing/imputed-values/1",
			String(table.organization),
			new Uint8Array(content.buffer),
		);
		this.#draws = new Draws(key);
		this.#imputed = Array.from({ length: copies }, () =>
			variables.map(({ missing }) => (missing === 0 ? new Float64Array(0) : undefined)),
		);
	}

	/** Takes the links that are new since the last call. A block stops at the first whose intercepts are not known yet. */
	follow(chain: readonly Link[]): this {
		for (const { variable, regressions } of chain.slice(this.#linksTaken, this.#shifts?.length)) {
			for (const [copy, models] of regressions.entries())
				this.#imputed[copy]![variable] = this.#drawValues(copy, variable, models);
			this.#linksTaken++;
		}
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
		const { start, values } = this.#columns[at]!;
		const { levels } = this.#survey.variables[at]!;
		const othersOf = this.#reader(copy, at);
		for (let row = 0; row < values.length; row++) {
			const value = values[row]!;
			if (Number.isNaN(value)) continue;
			const others = othersOf(row);
			if (levels === undefined) visit(0, others, this.#predictors[row * this.#width + start]!);
			else {
				const own = levels.findIndex((level) => isAtLevel(value, level));
				for (let model = 0; model <= own && model < levels.length - 1; model++)
					visit(model, others, Number(model === own));
			}
		}
	}

	/** Returns {@link GAP_SUMS} sums over the variable's gaps for each of its predictors, or none before it is imputed. */
	gapSums(copy: number, at: number): Float64Array[] {
		const { start, gaps } = this.#columns[at]!;
		const imputed = this.#imputed[copy]![at];
		if (imputed === undefined) return [];

		this.#encode(at, gaps, imputed);
		return Array.from({ length: widthOf(this.#survey.variables[at]!) }, (_, level) => {
			const sums = new Float64Array(GAP_SUMS);
			for (const row of gaps) {
				const value = this.#predictors[row * this.#width + start + level]!;
				for (let j = 0; j < OUTCOME_PREDICTORS; j++)
					sums[j]! += value * this.#predictors[row * this.#width + j]!;
				sums[OUTCOME_PREDICTORS]! += value * value;
			}
			return sums;
		});
	}

	/** Returns the sums of a number's standardized known values, their squares and their cubes, and of an average copy's imputed ones. */
	shapeSums(at: number): number[] {
		const { to } = standardizer(this.#survey.variables[at]!);
		const known = this.#columns[at]!.values.filter((value) => !Number.isNaN(value)).map(to);
		const imputed = this.#imputed.map((copy) => copy[at]!.reduce((sum, value) => sum + to(value), 0));
		return [
			known.reduce((sum, value) => sum + value, 0),
			known.reduce((sum, value) => sum + value * value, 0),
			known.reduce((sum, value) => sum + value * value * value, 0),
			imputed.reduce((sum, value) => sum + value, 0) / imputed.length,
		];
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
			for (const [gap, value] of this.#imputed[copy]![at]!.entries())
				values[this.#frame.sourceRows[gaps[gap]!]!] = value;
			return [name, values] as const;
		});
		return withColumns(this.#table, new Map(columns));
	}

	/** Returns a function from a row to the other variables' predictors in this copy. */
	#reader(copy: number, at: number): (row: number) => Float64Array {
		const sources = Array.from({ length: OUTCOME_PREDICTORS }, (_, j) => j);
		for (const [other, { start, gaps }] of this.#columns.entries()) {
			if (other === at) continue;
			const imputed = this.#imputed[copy]![other];
			if (imputed) this.#encode(other, gaps, imputed);
			for (let j = 0; j < widthOf(this.#survey.variables[other]!); j++)
				sources.push(imputed ? start + j : -1);
		}

		const [predictors, width] = [this.#predictors, this.#width];
		const others = new Float64Array(sources.length);
		return (row) => {
			for (let j = 0; j < others.length; j++)
				if (sources[j]! >= 0) others[j] = predictors[row * width + sources[j]!]!;
			return others;
		};
	}

	/** Writes the predictors of a variable's values, one for each of the rows. */
	#encode(at: number, rows: Uint32Array, values: Float64Array): void {
		const variable = this.#survey.variables[at]!;
		const { levels } = variable;
		const standardize = standardizer(variable).to;
		const [predictors, width, { start }] = [this.#predictors, this.#width, this.#columns[at]!];
		for (let i = 0; i < rows.length; i++) {
			const first = rows[i]! * width + start;
			if (levels === undefined) predictors[first] = standardize(values[i]!);
			else
				for (let level = 0; level < levels.length - 1; level++)
					predictors[first + level] = Number(isAtLevel(values[i]!, levels[level]!)) - levels[level]!.share;
		}
	}

	/** Returns a value for each of a variable's gaps. */
	#drawValues(copy: number, at: number, models: readonly Regression[]): Float64Array {
		const { gaps, number } = this.#columns[at]!;
		if (gaps.length === 0) return new Float64Array(0);
		const { deviation } = models[0]!;
		const withIntercepts = (key: "fitted" | "drawn", spread: number) => {
			const betas = models.map((model) => model[key]);
			const own =
				this.#shifts?.[this.#linksTaken]?.[copy]?.[key] ?? this.#drawIntercepts(copy, at, betas, spread);
			return betas.map((beta, model) => beta.with(0, beta[0]! + (own[model] ?? 0)));
		};
		const drawn = withIntercepts("drawn", deviation);
		const othersOf = this.#reader(copy, at);

		if (number) {
			const [fitted, own] = [withIntercepts("fitted", 0)[0]!, drawn[0]!];
			const draw = number.sampler((row) => dot(othersOf(row), fitted), deviation, this.#draws);
			return new Float64Array(gaps.length).map((_, gap) => draw(dot(othersOf(gaps[gap]!), own)));
		}
		const levels = this.#survey.variables[at]!.levels!;
		return new Float64Array(gaps.length).map((_, gap) => {
			const others = othersOf(gaps[gap]!);
			return levels.at(drawn.findIndex((beta) => this.#draws.uniform() < fromLogit(dot(others, beta))))!.code;
		});
	}

	/** @param deviation scales the intercepts' posterior, so 0 gives its mode */
	#drawIntercepts(copy: number, at: number, models: readonly Float64Array[], deviation: number): number[] {
		return this.interceptsOf(copy, at, models).map(
			({ value, precision }) => value + (deviation * this.#draws.normal()) / Math.sqrt(precision),
		);
	}
}

/** Returns the predictors with only their first columns filled. White and Royston (2009) give those for survival. */
function outcomePredictors(
	{ pool, hasBothStatuses }: Survey,
	frame: Frame,
	width: number,
	streamed: Streamed | undefined,
): Float64Array {
	const { design, response, offset } = pool;
	const hazard =
		design.time && (streamed?.hazardAt ? frame.time.map(streamed.hazardAt) : cumulativeHazards(frame));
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
