/**
 * Chained equations (van Buuren, 2007) from secure sums. Each incomplete variable is regressed on the others in all
 * copies at once. The coefficients are drawn publicly from their posterior, and the values at each participant.
 */
import { hashFields } from "../../../../crypto/primitives/hash.ts";
import {
	addOuterProduct,
	dot,
	invertLower,
	multiplyVector,
	packedLength,
	transpose,
	unpackUpper,
} from "../../../statistics/matrices.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { View } from "../contract/composition.ts";
import type { StudyColumn, StudyTable } from "../contract/table.ts";
import { flooredCholesky } from "../regression/newton.ts";
import { Copies, type Link, predictorCount, type Regression, widthOf } from "./copies.ts";
import { Draws } from "./draws.ts";
import { expit, profileOut } from "./ownIntercept.ts";
import { levelCodes, type Survey, type Variable } from "./survey.ts";

export const SWEEPS = 5;
/** Newton's method on a category goes on from the last sweep, so it needs more steps only in the first. */
const [FIRST_STEPS, LATER_STEPS] = [4, 1];
/** A normal prior with the deviation 2.5 keeps a category's coefficients finite if a predictor separates its levels. */
const CATEGORY_PRECISION = 1 / 2.5 ** 2;
/** As a share of the records, like the `ridge` of mice. It makes collinear predictors harmless. */
const NUMBER_PRECISION = 1e-5;

export function maxChainSums(columns: readonly StudyColumn[]): number {
	const ofCategory = FIRST_STEPS + (SWEEPS - 1) * LATER_STEPS;
	return columns.reduce((sum, column) => sum + (levelCodes(column) ? ofCategory : SWEEPS), 0);
}

export function chainLength(columns: readonly StudyColumn[], copies: number): number {
	const widths = columns.map((column) => (levelCodes(column)?.length ?? 2) - 1);
	return copies * Math.max(...widths) * modelLength(predictorCount(widths));
}

/** The residuals' sum of squares, the score and the packed information. */
function modelLength(predictors: number): number {
	return 1 + predictors + packedLength(predictors);
}

/** Returns a view of each completed copy. */
export function* completedCopies(survey: Survey, count: number): Steps<ExactSum, View[]> {
	const chain: Link[] = [];
	const known = new WeakMap<StudyTable, Copies>();
	const copiesOf = (table: StudyTable) => {
		if (!known.has(table)) known.set(table, new Copies(survey, table, count));
		return known.get(table)!.follow(chain);
	};
	const size = predictorCount(survey.variables.map(widthOf));
	const draws = new Draws(hashFields("althing/imputation-parameters/1"));
	const starts = survey.variables.map((variable) =>
		Array.from({ length: count }, () =>
			Array.from({ length: widthOf(variable) }, (): Float64Array => new Float64Array(size)),
		),
	);

	for (let sweep = 1; sweep <= SWEEPS; sweep++)
		for (const [at, variable] of survey.variables.entries()) {
			if (variable.missing === 0) continue;
			const steps = variable.levels === undefined ? 1 : sweep === 1 ? FIRST_STEPS : LATER_STEPS;
			let regressions: Regression[] = [];
			for (let step = 1; step <= steps; step++) {
				const betas = starts[at]!;
				const length = widthOf(variable) * modelLength(size);
				const totals = yield {
					name: `sweep ${sweep}, column ${at}, step ${step}`,
					length: count * length,
					span: 16 * survey.pool.records,
					local: (table) => derivatives(copiesOf(table), at, variable, betas),
				};
				regressions = betas.map((own, copy) =>
					regressionOf(variable, own, totals.subarray(copy * length), draws),
				);
				starts[at] = regressions.map(({ fitted }) => [...fitted]);
			}
			chain.push({ variable: at, regressions });
		}
	return Array.from({ length: count }, (_, copy) => (table) => copiesOf(table).completed(copy));
}

/** @param betas by copy and model */
function derivatives(copies: Copies, at: number, { levels }: Variable, betas: readonly Float64Array[][]) {
	const size = betas[0]![0]!.length;
	const sums = new Float64Array(betas.flat().length * modelLength(size));
	for (const [copy, models] of betas.entries()) {
		const intercepts = copies.interceptsOf(copy, at, models);
		const startOf = (model: number) => (copy * models.length + model) * modelLength(size);
		copies.visitObserved(copy, at, (model, others, y) => {
			const start = startOf(model);
			const linear = dot(others, models[model]!) + (intercepts[model]?.value ?? 0);
			const mean = levels ? expit(linear) : linear;
			const residual = y - mean;
			sums[start]! += residual * residual;
			for (let j = 0; j < size; j++) sums[start + 1 + j]! += residual * others[j]!;
			addOuterProduct(sums, others, levels ? mean * (1 - mean) : 1, start + 1 + size);
		});
		for (const [model, intercept] of intercepts.entries())
			profileOut(intercept, sums.subarray(startOf(model)), size);
	}
	return sums;
}

/** Takes one Newton step, and draws from the normal approximation of the posterior (Rubin, 1987, section 5.3). */
function regressionOf(
	{ levels, observed }: Variable,
	betas: readonly Float64Array[],
	totals: Float64Array,
	draws: Draws,
): Regression {
	const precision = levels ? CATEGORY_PRECISION : NUMBER_PRECISION * observed;
	let deviation = 1;
	const models = betas.map((beta, model) => {
		const size = beta.length;
		const own = totals.subarray(model * modelLength(size), (model + 1) * modelLength(size));
		const score = beta.map((value, j) => own[1 + j]! - precision * value);
		const information = unpackUpper(own.subarray(1 + size));
		const used = beta.filter((_, j) => information[j * (size + 1)]! > 0).length;
		for (let j = 0; j < size; j++) information[j * (size + 1)]! += precision;

		const whitener = invertLower(flooredCholesky(information).lower);
		const whitened = multiplyVector(whitener, score);
		if (!levels) {
			const squares = Math.max(0, own[0]! - dot(whitened, whitened));
			deviation = Math.sqrt(squares / draws.chiSquared(Math.max(2, observed - used)));
		}
		const moved = (step: Float64Array) =>
			multiplyVector(transpose(whitener), step).map((change, j) => beta[j]! + change);
		return {
			fitted: moved(whitened),
			drawn: moved(whitened.map((value) => value + deviation * draws.normal())),
		};
	});
	return { fitted: models.map(({ fitted }) => fitted), drawn: models.map(({ drawn }) => drawn), deviation };
}
