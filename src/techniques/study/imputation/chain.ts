/**
 * Chained equations (van Buuren, 2007) from secure sums. Each incomplete variable is regressed on the others in all
 * copies at once. The coefficients are drawn publicly from their posterior, and the values at each participant.
 */
import { hashFields } from "#crypto/primitives/hash.ts";
import { fromLogit } from "#src/learning/performance/intervals.ts";
import { addOuterProduct, dot } from "#src/statistics/matrices.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import { afterScans, overView, together } from "../contract/composition.ts";
import { type Scans, sumOverBlocks } from "../contract/scan.ts";
import type { StudyTable } from "../contract/table.ts";
import { Copies, GAP_SUMS, type Link, predictorCount, type Streamed, widthOf } from "./copies.ts";
import { Draws } from "./draws.ts";
import { FIRST_STEPS, type Limits, regressionLength } from "./limits.ts";
import { profileOut } from "./ownIntercept.ts";
import { type Posterior, posteriorOf } from "./posterior.ts";
import { hasSettled, type Trace } from "./settling.ts";
import { measureShapes, type Shape } from "./shapes.ts";
import { type ChainStep, scanOrganization } from "./streamed.ts";
import type { Survey, Variable } from "./survey.ts";

export interface Completed {
	/** Runs a computation on every copy, in the same rounds. */
	onEachCopy<Result>(stepsOf: () => Steps<ExactSum, Result>): Steps<ExactSum, Result[]>;
	readonly sweeps: number;
	/** The columns that had not settled when the limit was reached. */
	readonly unsettled: readonly string[];
	readonly shapes: readonly Shape[];
}

/** An incomplete variable, with what the sweeps have found. */
interface Progress {
	readonly at: number;
	readonly variable: Variable;
	/** The last coefficients, by copy and model. */
	betas: readonly (readonly Float64Array[])[];
	/** By sweep and copy. */
	readonly traces: Trace[][];
}

/** Sweeps until every incomplete variable has settled, or the limits allow no other sweep. */
export function* completedCopies(survey: Survey, count: number, limits: Limits): Steps<ExactSum, Completed> {
	const chain: Link[] = [];
	const known = new WeakMap<StudyTable, Copies>();
	const copiesOf = (table: StudyTable, streamed?: Streamed) => {
		return known.getOrInsertComputed(table, () => new Copies(survey, table, count, streamed)).follow(chain);
	};
	const taken: ChainStep[] = [];
	const sumsOf = (block: StudyTable, own: Streamed, { at, betas }: ChainStep, intercepts: number[][] = []) =>
		derivatives(copiesOf(block, own), at, survey.variables[at]!, betas, intercepts);
	const draws = new Draws(hashFields("althing/imputation-parameters/1"));
	const incomplete = startsOf(survey, count);
	// The shapes take the last one.
	let sumsLeft = limits.maxSums - survey.recounts - 1;

	function* scanLastStep(): Scans<Float64Array> {
		const step = taken.at(-1)!;
		const { own, sums } = yield* scanOrganization(survey, taken, sumsOf);
		return sums ?? (yield* sumOverBlocks(step.length, (block) => sumsOf(block, own, step)));
	}

	function* completeBlocks(): Scans<(block: StudyTable) => void> {
		const { own } = yield* scanOrganization(survey, taken, sumsOf);
		return (block) => copiesOf(block, own);
	}

	function onEachCopy<Result>(stepsOf: () => Steps<ExactSum, Result>): Steps<ExactSum, Result[]> {
		const all = Array.from({ length: count }, (_, copy) =>
			overView(stepsOf(), (table) => copiesOf(table).completed(copy)),
		);
		return afterScans(together(all), completeBlocks);
	}

	/** Imputes a variable anew, and returns whether its regressions were at their maxima. */
	function* update(progress: Progress, sweep: number): Steps<ExactSum, boolean> {
		const { at, variable } = progress;
		for (let step = 1; ; step++) {
			const { betas } = progress;
			const length = widthOf(variable) * modelLength(betas[0]![0]!.length);
			const name = `sweep ${sweep}, column ${at}, step ${step}`;
			const current: ChainStep = { name, at, length: count * length, betas };
			taken.push(current);
			const totals = yield {
				name,
				length: count * length,
				span: 16 * survey.pool.records,
				local: (table) => profiledDerivatives(copiesOf(table), at, variable, betas),
				scans: scanLastStep,
			};
			sumsLeft--;

			const posteriors = betas.map((models, copy) =>
				models.map((beta, model) => {
					const start = copy * length + model * modelLength(beta.length);
					return posteriorOf(variable, beta, totals.subarray(start, start + modelLength(beta.length)), draws);
				}),
			);
			progress.betas = posteriors.map((models) => models.map(({ fitted }) => fitted));
			const isFitted = posteriors.flat().every((one) => one.isFitted);
			if (!isFitted && sweep === 1 && step < FIRST_STEPS) continue;

			current.link = { variable: at, regressions: posteriors };
			chain.push(current.link);
			progress.traces.push(posteriors.map(joinedTrace));
			return isFitted;
		}
	}

	for (let sweeps = 1; ; sweeps++) {
		const open: Progress[] = [];
		for (const progress of incomplete) {
			const isFitted = yield* update(progress, sweeps);
			// The regression of the only incomplete variable reads no imputed value, so it has nothing to forget.
			if (!(incomplete.length === 1 ? isFitted : hasSettled(progress.traces))) open.push(progress);
		}
		if (open.length > 0 && sweeps < limits.maxSweeps && sumsLeft >= incomplete.length) continue;

		const shapes = yield* afterScans(measureShapes(survey, copiesOf), completeBlocks);
		return { onEachCopy, sweeps, shapes, unsettled: open.map(({ variable }) => variable.column.name) };
	}
}

/** Puts the variables with fewer gaps first. The first sweep is then exact if the gaps are nested (Rubin, 1987). */
function startsOf({ variables }: Survey, copies: number): Progress[] {
	const size = predictorCount(variables.map(widthOf));
	const zeros = (width: number) => Array.from({ length: width }, () => new Float64Array(size - width));
	return [...variables.entries()]
		.filter(([, { missing }]) => missing > 0)
		.sort(([, one], [, other]) => one.missing - other.missing)
		.map(([at, variable]) => ({
			at,
			variable,
			betas: Array.from({ length: copies }, () => zeros(widthOf(variable))),
			traces: [],
		}));
}

function modelLength(predictors: number): number {
	return regressionLength(predictors) + GAP_SUMS;
}

function joinedTrace(models: readonly Posterior[]): Trace {
	return {
		values: models.flatMap(({ trace }) => trace.values),
		variances: models.flatMap(({ trace }) => trace.variances),
	};
}

/** Returns the {@link derivatives} of all of a participant's records, with its intercepts at their modes. */
function profiledDerivatives(copies: Copies, at: number, variable: Variable, betas: Progress["betas"]) {
	const size = betas[0]![0]!.length;
	const intercepts = betas.map((models, copy) => copies.interceptsOf(copy, at, models));
	const values = intercepts.map((models) => models.map(({ value }) => value));

	const sums = derivatives(copies, at, variable, betas, values);
	for (const [model, intercept] of intercepts.flat().entries())
		profileOut(intercept, sums.subarray(model * modelLength(size)), size);
	return sums;
}

/**
 * Returns the sums of each model's regression, each followed by those of the values that it imputed last.
 * @param betas by copy and model, as are the participant's own `intercepts`, if it has any
 */
function derivatives(
	copies: Copies,
	at: number,
	{ levels }: Variable,
	betas: Progress["betas"],
	intercepts: number[][],
) {
	const size = betas[0]![0]!.length;
	const sums = new Float64Array(betas.flat().length * modelLength(size));
	for (const [copy, models] of betas.entries()) {
		const startOf = (model: number) => (copy * models.length + model) * modelLength(size);
		copies.visitObserved(copy, at, (model, others, y) => {
			const start = startOf(model);
			const linear = dot(others, models[model]!) + (intercepts[copy]?.[model] ?? 0);
			const mean = levels ? fromLogit(linear) : linear;
			const residual = y - mean;
			sums[start]! += residual * residual;
			for (let j = 0; j < size; j++) sums[start + 1 + j]! += residual * others[j]!;
			addOuterProduct(sums, others, levels ? mean * (1 - mean) : 1, start + 1 + size);
		});

		for (const [model, gapSums] of copies.gapSums(copy, at).entries())
			sums.set(gapSums, startOf(model) + regressionLength(size));
	}
	return sums;
}
