/** The maximum likelihood fit of an outcome with several levels, from its guards to its table of coefficients. */
import { log } from "#src/statistics/elementary.ts";
import { multiplyVector } from "#src/statistics/matrices.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { ExactSum, RowWeights, Steps } from "../contract/analysis.ts";
import { pastGuards } from "../contract/composition.ts";
import type { StudySetting, StudyTable } from "../contract/table.ts";
import { isRefusal } from "../findings/table.ts";
import { listMeansAndTotals } from "../regression/columnMeans.ts";
import { describeSolution, sumDerivatives } from "../regression/likelihood.ts";
import { diagonalBasis, MAX_NEWTON_SUMS, newton, newtonLength, type Solution } from "../regression/newton.ts";
import { preciseSum } from "../regression/preciseSum.ts";
import { MAX_ROBUST_SUMS } from "../regression/robustErrors.ts";
import type { CategoricalDesign } from "./design.ts";
import { categoricalFindings } from "./findings.ts";
import { countGuardSums, countGuardWords, type GuardedLevels, guardLevels } from "./guards.ts";
import type { CategoricalKeys } from "./keys.ts";
import { buildRowModel, type LevelData, type Likelihood } from "./likelihood.ts";
import type { CategoricalFit } from "./result.ts";

export interface CategoricalModel extends CategoricalDesign {
	/** @param levels the names of those that have records */
	buildLikelihood(data: LevelData, levels: readonly string[]): Likelihood;
}

export interface FittedLevels {
	readonly fit: CategoricalFit;
	readonly data: LevelData;
	readonly solution: Solution;
}

/** Returns the limits on the sums of {@link fitLevels}. */
export function planFit(model: CategoricalDesign): { maxSums: number; maxLength: number } {
	return {
		maxSums: countGuardSums(model) + 1 + MAX_NEWTON_SUMS + MAX_ROBUST_SUMS,
		maxLength: Math.max(countGuardWords(model), newtonLength(model.maxParameters)),
	};
}

/** @throws AlthingError `study.collinear`, `study.separation`, `study.not_converged`, and as {@link guardLevels} */
export function* fitLevels(
	model: CategoricalModel,
	spec: CategoricalKeys,
	setting: StudySetting,
	weights: RowWeights | undefined,
): Steps<ExactSum, FittedLevels> {
	const guarded = yield* guardLevels(model, setting, weights);
	return yield* pastGuards(fitGuarded(guarded, model, spec, setting, weights));
}

function* fitGuarded(
	guarded: GuardedLevels,
	{ outcome, buildLikelihood }: CategoricalModel,
	spec: CategoricalKeys,
	setting: StudySetting,
	weights: RowWeights | undefined,
): Steps<ExactSum, FittedLevels> {
	const levelWeights = spec.weights === undefined ? guarded.levelRecords : yield* weighLevels(guarded);
	const data = { ...guarded, weightUnit: guarded.weight.mean, levelWeights };
	const levels = data.levels.map((level) => outcome.levels[level]!);
	const likelihood = buildLikelihood(data, levels);
	const total = sumOf(levelWeights);
	const nullLoss = sumOf(levelWeights.map((weight) => weight * log(total / weight)));
	const solution = yield* solve(data, likelihood, nullLoss);

	const { names, toReported } = likelihood;
	const reported = { names, estimates: multiplyVector(toReported, solution.beta), jacobian: toReported };
	const model = buildRowModel(data, likelihood);
	const fit: CategoricalFit = {
		...(yield* describeSolution(model, solution, reported, { spec, setting, weights })),
		...listMeansAndTotals(guarded),
		outcome: outcome.name,
		levels,
		ratio: "odds",
		deviance: -2 * data.weightUnit * solution.logLikelihood,
		nullDeviance: 2 * data.weightUnit * nullLoss,
	};
	return { fit, data, solution };
}

/** Returns the total weight of each level, in units of the mean weight. */
function* weighLevels(data: GuardedLevels): Steps<ExactSum, number[]> {
	const { levels, records } = data;
	const local = (table: StudyTable) => {
		const { y, weight } = data.frameOf(table);
		const sums = new Float64Array(levels.length);
		for (const [row, level] of y.entries()) sums[levels.indexOf(level)]! += weight[row]! / data.weight.mean;
		return sums;
	};
	const sum = { name: "level weights", length: levels.length, span: 2 * records, local };
	const { total } = yield* preciseSum(sum, data.organizations);
	// Rounding has hidden a level's whole weight, so its intercept has no finite start.
	if (total.some((weight) => weight <= 0))
		throw categoricalFindings.refuse("study.not_converged/outcome_levels");
	return [...total];
}

function* solve(data: LevelData, likelihood: Likelihood, nullLoss: number): Steps<ExactSum, Solution> {
	const { columns, start, information, mass, maxShare } = likelihood;
	const model = buildRowModel(data, likelihood);
	const moments = columns.map((j) => data.terms[j]!);
	const scales = moments.map(
		({ mean, spread }, i) => (spread || Math.abs(mean)) * Math.sqrt(information[i]!),
	);
	try {
		return yield* newton({
			name: "fit",
			terms: columns.map((j) => data.design.terms[j]!.name),
			moments,
			organizations: data.organizations,
			start: { beta: start, basis: diagonalBasis(scales, 1) },
			mass,
			size: 1 + nullLoss,
			...(maxShare && { maxShare }),
			standardError: () => Math.min(1, 1 / Math.sqrt(data.weightUnit)),
			derivatives: (point) => ({ local: (table) => sumDerivatives(model, point, table) }),
		});
	} catch (error) {
		throw withoutRidge(error);
	}
}

/** The solver's refusals advise a ridge penalty, which these models lack, and can name a term once for each level. */
function withoutRidge(error: unknown): unknown {
	if (!isRefusal(error)) return error;
	const terms = [...new Set(error.facts.terms as string[] | undefined)];
	if (error.code === "study.separation")
		return categoricalFindings.refuse("study.separation/outcome_levels", { terms });
	if (error.code === "study.collinear")
		return categoricalFindings.refuse("study.collinear/outcome_levels", { terms });
	if (error.code === "study.not_converged")
		return categoricalFindings.refuse("study.not_converged/outcome_levels");
	return error;
}
