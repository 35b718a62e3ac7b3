/** The exact Cox model: the guards, Newton's method on the partial likelihood, and a last sum for errors and tests. */

import { hasCode } from "#crypto/error.ts";
import { log } from "#src/statistics/elementary.ts";
import { packedLength, unpackUpper } from "#src/statistics/matrices.ts";
import type { ExactAnalysis, ExactSum, RowWeights, Steps } from "../contract/analysis.ts";
import type { CoxFit } from "../contract/answer.ts";
import { alongside, pastGuards } from "../contract/composition.ts";
import type { StudySetting, StudyTable } from "../contract/table.ts";
import { createRefusal } from "../findings/shared.ts";
import type { Frame } from "../formula/types.ts";
import { type Guarded, guard, guardLength, MAX_GUARD_SUMS } from "../regression/guards.ts";
import { clusterGuardSums, guardClusterStrata, guardErrorClusters } from "../regression/localGuards.ts";
import {
	diagonalBasis,
	MAX_NEWTON_SUMS,
	type NewtonProblem,
	newton,
	newtonLength,
	type Point,
	type Solution,
} from "../regression/newton.ts";
import { preciseSum } from "../regression/preciseSum.ts";
import { countUnitsWhere } from "../regression/smallCounts.ts";
import {
	accumulateHazard,
	countBaselineWords,
	describeBaseline,
	MAX_BASELINE_SUMS,
	planBaseline,
	sumHazards,
	tryIntervals,
} from "./baselineHazard.ts";
import type { BaselinePlan } from "./baselineIntervals.ts";
import { type Baselines, type LocalRisks, ownBaselines, withBreslowTies } from "./baselines.ts";
import { countAdditions, countFurther, guardAdditions } from "./coxAdditions.ts";
import { type CoxModel, coxModelOf, findEnd } from "./coxModel.ts";
import { type CoxSummary, coxResult } from "./coxResult.ts";
import { localDerivatives, localSummary } from "./coxSums.ts";
import { buildSubdistributionBaselines } from "./fineGray.ts";
import { addTimes, countTimedWords, MAX_TIMED_SUMS } from "./hazardsAtTimes.ts";
import { hazardsTestLength, MAX_HAZARDS_TEST_SUMS, testHazards } from "./proportionalHazards.ts";
import { RISK_BEFORE_SUMS, TIME_PARTS } from "./riskBefore.ts";
import type { CoxSpec } from "./survivalKeys.ts";
import { censored } from "./timeGrid.ts";

/** The events, the units that have one, and the weights that are not integers. */
const EXTRA_COUNTS = 3;
/** The values of the last sum before the scores' scatter. */
const SUMMARY_VALUES = 4;

/**
 * @param options.predicts whether the result needs a baseline hazard, which the fits within other analyses do not
 * @param options.copies as for {@link planBaseline}
 * @throws AlthingError as {@link coxModelOf}
 */
export function exactCox(
	spec: CoxSpec,
	setting: StudySetting,
	{ predicts = false, copies = 1 } = {},
): ExactAnalysis<CoxFit> {
	const model = coxModelOf(spec, setting);
	const plan = predicts ? planBaseline(model, copies) : undefined;
	const readsGrid = predicts && !setting.skipsBaselineHazard;
	const { design, common } = model;
	const p = design.terms.length;
	const isAgainstRisk = spec.proportionalHazardsTest === "km";
	const testSums = spec.proportionalHazardsTest
		? MAX_HAZARDS_TEST_SUMS + RISK_BEFORE_SUMS * Number(isAgainstRisk)
		: 0;
	return {
		maxSums:
			MAX_GUARD_SUMS +
			(MAX_NEWTON_SUMS + 1) * (common ? 2 : 1) +
			(common?.maxSums ?? 0) +
			testSums +
			(plan ? MAX_BASELINE_SUMS : 0) +
			(spec.times ? MAX_TIMED_SUMS : 0) +
			clusterGuardSums(design),
		maxLength:
			Math.max(
				guardLength(design, EXTRA_COUNTS + countFurther(model)),
				spec.times ? countTimedWords(design, spec.times.length) : 0,
				newtonLength(p),
				testSums && hazardsTestLength(p),
				isAgainstRisk ? TIME_PARTS : 0,
				common?.maxLength ?? 0,
				2 * (SUMMARY_VALUES + packedLength(p)),
			) + (plan ? countBaselineWords(plan) : 0),
		steps: (weights) => stepsOf(model, { plan, readsGrid }, weights),
	};
}

/** How a fit gets its baseline hazard: from sums of its own, from those of its grid, or not at all. */
interface BaselineSource {
	readonly plan: BaselinePlan | undefined;
	readonly readsGrid: boolean;
}

function* stepsOf(
	model: CoxModel,
	{ plan, readsGrid }: BaselineSource,
	weights: RowWeights | undefined,
): Steps<ExactSum, CoxFit> {
	const { spec, setting, design, common, competing } = model;
	const local = (frame: Frame, table: StudyTable) => [
		...eventCounts(censored(frame, spec.horizon)),
		...countAdditions(model, frame, table),
	];
	const guarded = yield* guard({
		design,
		setting,
		weights,
		perOrganization: common !== undefined && design.usesSite,
		extra: { length: EXTRA_COUNTS + countFurther(model), local },
	});
	const [events = 0, eventUnits = 0, fractions = 0] = guarded.extra;
	if (eventUnits < setting.smallestCell)
		throw createRefusal("study.disclosive/few_events", { smallestCell: setting.smallestCell });
	const additions = guardAdditions(model, guarded.extra.subarray(EXTRA_COUNTS));
	// With a mean weight of 1, every sum has a known size. The result undoes the scaling.
	const frameOf = (table: StudyTable) => {
		const frame = censored(guarded.frameOf(table), spec.horizon);
		return { ...frame, weight: frame.weight.map((weight) => weight / guarded.weight.mean) };
	};
	const pool = yield* guardErrorClusters(
		{ ...guarded, frameOf },
		{ design, setting, weights },
		common ? undefined : [0, Infinity],
	);
	const clusterStrata =
		design.grouping === undefined ? undefined : yield* guardClusterStrata(pool, [0, Infinity]);

	const own = competing ? buildSubdistributionBaselines(pool, competing) : ownBaselines(pool);
	const baselines = common ? yield* common.prepare(pool, events) : own;
	const hasCaseWeights = weights === undefined && fractions === 0 && competing === undefined;
	// A split frame has a row for each period of a record.
	const hasRepeatedPersons = pool.units < (additions.records ?? pool.records);
	const isRobust =
		spec.errors === undefined
			? hasRepeatedPersons || !hasCaseWeights || pool.errorClusters !== undefined
			: spec.errors === "robust";
	const fit: Fitting = { model, pool, baselines, events };
	function* estimate(maximizing: ReturnType<typeof maximize>) {
		const { solution, initial } = yield* maximizing;
		const final = yield* pastGuards(risksAt(fit, solution, true));
		const summary = yield* pastGuards(summarize(fit, solution, { initial, final }, isRobust));
		return { solution, final, summary };
	}
	// The intervals do not depend on the coefficients, so their sums share the rounds of the fit and its summary.
	const [{ solution, final, summary }, intervals] = plan
		? yield* alongside(
				estimate(pastGuards(maximize(fit))),
				tryIntervals(pool, plan, events),
				pool.organizations,
			)
		: [yield* estimate(maximize(fit)), []];

	const ofGrid = readsGrid ? baselines.readHazards?.(final) : undefined;
	const summed = plan && (yield* sumHazards(pool, plan, intervals, solution.beta));
	const hazards = plan ? summed?.map(accumulateHazard) : ofGrid;
	const counted = { ...pool, ...additions, warnings: [...pool.warnings, ...additions.warnings] };
	const result = {
		...coxResult({ ...fit, pool: counted, solution, summary, hasCaseWeights }),
		...(clusterStrata && { clusterStrata }),
		...(hazards && { baselineHazard: describeBaseline(pool, solution.beta, hazards) }),
	};
	const timed = spec.times
		? yield* addTimes(result, { pool, summed, beta: solution.beta }, spec.times)
		: result;
	if (!spec.proportionalHazardsTest) return timed;

	const transform = spec.proportionalHazardsTest === true ? "identity" : spec.proportionalHazardsTest;
	const risks = yield* risksAt(fit, solution);
	const test = yield* testHazards({ ...fit, solution, risks, end: findEnd(design, spec.horizon) }, transform);
	return { ...timed, ...test, warnings: [...timed.warnings, ...test.warnings] };
}

function eventCounts(frame: Frame): number[] {
	return [
		frame.y.reduce((sum, event) => sum + event, 0),
		countUnitsWhere(frame, (row) => frame.y[row] === 1),
		frame.weight.filter((weight) => !Number.isInteger(weight)).length,
	];
}

interface Fitting {
	readonly model: CoxModel;
	readonly pool: Guarded;
	readonly baselines: Baselines;
	readonly events: number;
}

function* risksAt({ model, baselines }: Fitting, point: Point, isFinal = false): Steps<ExactSum, LocalRisks> {
	const started = baselines.at(point, isFinal);
	const risks = "inMemory" in started ? started : yield* started;
	return model.spec.ties === "breslow" ? withBreslowTies(risks) : risks;
}

/** The magnitude of the log partial likelihood: each event adds about the logarithm of its risk set's size. */
function likelihoodSize({ events, pool }: Fitting): number {
	return events * log(pool.records);
}

/** Returns the solution, and the risks under coefficients of 0. */
function* maximize(fit: Fitting): Steps<ExactSum, { solution: Solution; initial: LocalRisks }> {
	const { model, pool, events } = fit;
	const spreads = pool.terms.map(({ spread }) => spread);
	let initial: LocalRisks | undefined;
	const problem: NewtonProblem = {
		name: "partial likelihood",
		terms: pool.design.terms.map(({ name }) => name),
		moments: pool.terms,
		organizations: pool.organizations,
		start: { beta: new Float64Array(spreads.length), basis: diagonalBasis(spreads, events) },
		mass: events,
		size: likelihoodSize(fit),
		penalty: Float64Array.from(
			spreads,
			(spread) => ((model.spec.ridge ?? 0) * spread ** 2) / pool.weight.mean,
		),
		*derivatives(point) {
			const risks = yield* risksAt(fit, point);
			initial ??= risks;
			return localDerivatives(risks);
		},
	};
	try {
		return { solution: yield* newton(problem), initial: initial! };
	} catch (error) {
		throw inCoxTerms(error, model);
	}
}

/** Explains Newton's refusals by the strata and the order of events, and returns other errors as they are. */
function inCoxTerms(error: unknown, { common, competing, design }: CoxModel): unknown {
	if (!hasCode(error, "study.collinear") && !hasCode(error, "study.separation")) return error;
	const terms = error.facts.terms as readonly string[];
	if (error.code === "study.separation") return createRefusal("study.separation/cox", { terms });

	const within = [
		...(common ? [] : ["organization" as const]),
		...(design.strataFactors.length > 0 || design.grouping ? ["stratum" as const] : []),
	];
	return createRefusal("study.collinear/cox", {
		terms,
		within,
		allowsCommonBaseline: !common && !design.grouping && !competing,
	});
}

function* summarize(
	fit: Fitting,
	solution: Solution,
	{ initial, final }: Readonly<Record<"initial" | "final", LocalRisks>>,
	isRobust: boolean,
): Steps<ExactSum, CoxSummary> {
	const { model, pool, events } = fit;
	// Pairs across organizations cannot be compared, and a common baseline's concordance would need them.
	const hasConcordance = model.common === undefined && model.competing === undefined;
	const values = localSummary({
		pool,
		events,
		beta: solution.beta,
		initial,
		final,
		isRobust,
		hasConcordance,
	});
	const length = SUMMARY_VALUES + (isRobust ? packedLength(solution.beta.length) : 0);
	const pairs = 16 * events * pool.records;
	const span = new Float64Array(length).fill(256);
	span.set([16 * likelihoodSize(fit), 2 * pool.records, pairs, pairs]);
	const { total } = yield* preciseSum({ name: "summary", length, span, ...values }, pool.organizations);
	const [nullLogLikelihood = 0, eventWeight = 0, concordant = 0, comparable = 0] = total;
	return {
		nullLogLikelihood,
		eventWeight,
		concordance: comparable > 0 ? concordant / comparable : undefined,
		scatter: isRobust ? unpackUpper(total.slice(SUMMARY_VALUES)) : undefined,
	};
}
