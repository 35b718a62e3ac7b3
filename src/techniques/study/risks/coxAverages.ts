/** Standardized risks of a Cox model, with the variance of the coefficients and of the baseline (Gail and Byar, 1986). */
import { exp, log } from "#src/statistics/elementary.ts";
import { dot, identity, multiplyVector } from "#src/statistics/matrices.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { CoxFit, FittedBaseline } from "../contract/answer.ts";
import type { Scans } from "../contract/scan.ts";
import type { StudyTable } from "../contract/table.ts";
import { compareGroups } from "../regression/contrasts.ts";
import { efronBaseline, sumHazardVariances } from "../survival/efron.ts";
import { findOwnCells, readRisks, sumGroups } from "../survival/ownCells.ts";
import { censored, isBeyond } from "../survival/timeGrid.ts";
import {
	type Averaged,
	type AveragedResult,
	type Averages,
	average,
	type Predictor,
	provide,
} from "./averages.ts";
import { standardizationFindings } from "./findings.ts";

/** The share of extrapolated records is rounded up to a multiple of this many percent, so that it gives no count. */
const PERCENT_STEP = 5;
/** The values that a participant with its own baselines adds to each estimate's gradient. */
export const OWN_VALUES = 3;

/** One stratum's cumulative hazard at one time. */
interface Hazard {
	/** Its logarithm, for a linear predictor of 0. */
	readonly logarithm: number;
	/** The variance of that logarithm, if the coefficients were known. */
	readonly variance: number;
	/** As in `TimedHazard`. */
	readonly means: ArrayLike<number>;
}

interface Hazards extends Predictor {
	/** By time, and then by stratum. */
	readonly hazards: readonly (readonly Hazard[])[];
}

/** The baselines' part of each estimate's variance, and of its covariance with the first scenario's. */
type BaselineParts = (estimate: number) => readonly [variance: number, covariance: number];

/** @throws StudyRefusal as {@link average} */
export function* averageCox(
	fit: Averaged,
	{ method, times = [], baselineHazard }: CoxFit,
	horizon: number | undefined,
): Steps<ExactSum, AveragedResult> {
	if (method === "stratified") return yield* averageOwn(fit, times, horizon);

	const isKnown = (time: number) =>
		baselineHazard?.strata.every(({ atTimes }) => atTimes!.some((one) => one.time === time)) === true;
	const [known, unknown] = [times.filter(isKnown), times.filter((time) => !isKnown(time))];
	const finding = standardizationFindings.create("study.not_standardized/no_baseline", { times: unknown });
	const averaged = yield* averageCommon(fit, known, baselineHazard);
	return { ...averaged, warnings: [...averaged.warnings, ...(unknown.length > 0 ? [finding] : [])] };
}

const NO_RISKS: AveragedResult = { quantity: "risk", estimates: [], contrasts: [], warnings: [] };

function predictWith(hazards: Hazards["hazards"]): Predictor["predict"] {
	return (eta, stratum, time) => {
		const cumulative = exp(Math.min(eta + hazards[time]![stratum]!.logarithm, 700));
		const survival = exp(-cumulative);
		return [1 - survival, survival * cumulative];
	};
}

/** Raising a coefficient also lowers the baseline hazard, in proportion to the term's mean over the risk sets. */
function centerGradients(
	{ hazards, strata }: Hazards,
	gradients: Float64Array,
	slopes: Float64Array,
): Float64Array {
	const count = slopes.length / strata;
	const p = gradients.length / count;
	return gradients.map((sum, at) => {
		const estimate = Math.floor(at / p);
		return hazards[Math.floor((estimate * hazards.length) / count)]!.reduce(
			(rest, { means }, stratum) => rest - slopes[estimate * strata + stratum]! * means[at % p]!,
			sum,
		);
	});
}

/** @param slopes shape [estimates, strata] */
function weighHazards(hazards: Hazards["hazards"], scenarios: number, slopes: Float64Array): BaselineParts {
	return (estimate) => {
		const own = hazards[Math.floor(estimate / scenarios)]!;
		const product = (other: number) =>
			own.reduce(
				(sum, { variance }, at) =>
					sum + variance * slopes[estimate * own.length + at]! * slopes[other * own.length + at]!,
				0,
			);
		return [product(estimate), product(estimate - (estimate % scenarios))];
	};
}

function* averageCommon(
	fit: Averaged,
	times: readonly number[],
	baseline: FittedBaseline | undefined,
): Steps<ExactSum, AveragedResult> {
	if (baseline === undefined || times.length === 0) return NO_RISKS;
	const strata = baseline.strata.length;
	const hazards = times.map((time) =>
		baseline.strata.map(({ atTimes }) => {
			const { cumulative, variance, means } = atTimes!.find((one) => one.time === time)!;
			return describeHazard(cumulative, variance, means, baseline.center);
		}),
	);
	const averages = yield* average<Hazards>(fit, {
		times: times.length,
		bounds: [0, 1],
		prepare: () => provide({ frameOf: fit.frameOf, strata, hazards, predict: predictWith(hazards) }),
		spanFurther: (slopes) => slopes.flatMap((slope) => Array<number>(strata).fill(2 * slope)),
		finish: (own, gradients, slopes) => [...centerGradients(own, gradients, slopes), ...slopes],
	});
	return compareRisks(fit, times, averages, weighHazards(hazards, fit.scenarios.length, averages.further));
}

function describeHazard(
	cumulative: number,
	variance: number,
	means: ArrayLike<number>,
	center: number,
): Hazard {
	if (cumulative === 0) return { logarithm: Number.NEGATIVE_INFINITY, variance: 0, means };
	return { logarithm: log(cumulative) - center, variance: variance / (cumulative * cumulative), means };
}

/** Each participant predicts with its own baseline hazards, which stay private. */
function* averageOwn(
	fit: Averaged,
	times: readonly number[],
	horizon: number | undefined,
): Steps<ExactSum, AveragedResult> {
	if (times.length === 0) return NO_RISKS;
	const { scenarios, records } = fit;
	const averages = yield* average(fit, {
		times: times.length,
		bounds: [0, 1],
		prepare: (isStreamed) => estimateOwnHazards(fit, times, horizon, isStreamed),
		// A stratum's part is about its slope squared over its events, and so about as large as its slope.
		spanFurther: (slopes) => [
			...slopes.flatMap(() => [16 * records, 16 * records]),
			...times.map(() => records),
		],
		finish(own, gradients, slopes) {
			const parts = weighHazards(own.hazards, scenarios.length, slopes);
			const ofBaselines = Array.from({ length: times.length * scenarios.length }, (_, at) => parts(at));
			return [...centerGradients(own, gradients, slopes), ...ofBaselines.flat(), ...own.extrapolated];
		},
	});

	const { further } = averages;
	const compared = compareRisks(fit, times, averages, (at) => [further[2 * at]!, further[2 * at + 1]!]);
	const extrapolated = further.slice(-times.length).map(Math.round);
	const first = extrapolated.findIndex((rows) => rows > 0);
	if (first < 0) return compared;
	const percent = PERCENT_STEP * Math.ceil((100 * extrapolated.at(-1)!) / records / PERCENT_STEP);
	const finding = standardizationFindings.create("study.extrapolated_risks", {
		time: times[first]!,
		percent,
	});
	return { ...compared, warnings: [...compared.warnings, finding] };
}

/** Returns Efron's hazards, and for each time the number of rows in strata whose follow-up ends before it. */
function* estimateOwnHazards(
	fit: Averaged,
	times: readonly number[],
	horizon: number | undefined,
	isStreamed: boolean,
): Scans<Hazards & { readonly extrapolated: readonly number[] }> {
	const { beta } = fit;
	const p = beta.length;
	const frameOf = (table: StudyTable) => censored(fit.frameOf(table), horizon);
	const own = yield* findOwnCells({ ...fit, frameOf }, isStreamed);
	const point = { beta, basis: identity(p) };
	const groups = 2 * own.times.length;
	const totals = yield* sumGroups(own, { p, groups }, (block) => readRisks(own, own.frameOf(block), point));
	const { hazard, drift } = efronBaseline(totals, totals.eventWeight, p);
	const variances = sumHazardVariances(totals, p);

	const [rows, ends] = [new Float64Array(own.strata), new Float64Array(own.strata)];
	for (const [cell, stratum] of own.stratum.entries()) {
		rows[stratum]! += totals.rows[2 * cell]! + totals.rows[2 * cell + 1]!;
		ends[stratum] = own.times[cell]!;
	}
	const hazards = times.map((time) => {
		const lastCells = new Int32Array(own.strata).fill(-1);
		for (const [cell, stratum] of own.stratum.entries())
			if (!isBeyond(own.times[cell]!, time)) lastCells[stratum] = cell;
		return Array.from(lastCells, (cell, stratum) => {
			const centers = own.centers.subarray(stratum * (p + 1), (stratum + 1) * (p + 1));
			const cumulative = hazard[2 * cell + 1] ?? 0;
			const means = beta.map(
				(_, j) => centers[j]! + (cumulative && drift[(2 * cell + 1) * p + j]! / cumulative),
			);
			return describeHazard(cumulative, variances[cell] ?? 0, means, dot(beta, centers) + centers[p]!);
		});
	});
	const extrapolated = times.map((time) =>
		rows.reduce((sum, count, stratum) => (isBeyond(time, ends[stratum]) ? sum + count : sum), 0),
	);
	return { frameOf: own.frameOf, strata: own.strata, hazards, predict: predictWith(hazards), extrapolated };
}

function compareRisks(
	{ scenarios, covariance, records }: Averaged,
	times: readonly number[],
	{ means, gradients, warnings }: Averages,
	ofBaselines: BaselineParts,
): AveragedResult {
	const compared = times.map((time, index) => {
		const first = index * scenarios.length;
		const groups = scenarios.map(({ group }, at) => {
			const spread = multiplyVector(covariance, gradients[first + at]!);
			const [own, shared] = ofBaselines(first + at);
			return {
				group,
				value: means[first + at]!,
				variance: dot(spread, gradients[first + at]!) + own / (records * records),
				covariance: dot(spread, gradients[first]!) + shared / (records * records),
			};
		});
		return compareGroups(groups, { time, range: [0, 1], hasRatios: true });
	});
	return {
		...NO_RISKS,
		warnings,
		estimates: compared.flatMap(({ estimates }) => estimates),
		contrasts: compared.flatMap(({ contrasts }) => contrasts),
	};
}
