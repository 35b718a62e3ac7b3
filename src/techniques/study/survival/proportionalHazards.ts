/**
 * Grambsch and Therneau's test of proportional hazards, as `cox.zph` of R's survival 3 computes it: the score test, at
 * the fit, for adding each term times a function g of time. With a baseline for each organization, every risk set is
 * local, so the score and the information are exact sums.
 */
import { log } from "#src/statistics/elementary.ts";
import {
	invertLower,
	multiply,
	multiplyVector,
	packedLength,
	sandwich,
	transpose,
	unpackUpper,
} from "#src/statistics/matrices.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { Finding } from "../contract/finding.ts";
import type { ProportionalHazards } from "../contract/modelTerms.ts";
import { type LocalValues, sumOverBlocks } from "../contract/scan.ts";
import type { StudyTable } from "../contract/table.ts";
import { TEST_NAMES } from "../contract/testNames.ts";
import { createFinding } from "../findings/shared.ts";
import type { Guarded } from "../regression/guards.ts";
import { momentsOf } from "../regression/moments.ts";
import type { Point } from "../regression/newton.ts";
import { preciseSum } from "../regression/preciseSum.ts";
import { quadraticTest } from "../terms/jointTests.ts";
import type { LocalRisks } from "./baselines.ts";
import type { CellTotals } from "./efron.ts";
import { type Risks, riskSetTerms, rowTerms } from "./partialLikelihood.ts";
import { estimateRiskBefore } from "./riskBefore.ts";

type Transform = ProportionalHazards["transform"];

const MAX_MOMENT_SUMS = 4;
export const MAX_HAZARDS_TEST_SUMS = MAX_MOMENT_SUMS + 2;
/** A change over time with less information than this, beside 1 for the term itself, is rounding error. */
const MIN_INFORMATION = 1e-5;

interface Fitted {
	readonly pool: Guarded;
	readonly events: number;
	/** Its basis makes the information matrix the identity. */
	readonly solution: Point;
	readonly risks: LocalRisks;
	/** The latest possible time. */
	readonly end: number;
	readonly model: { readonly spec: { readonly revealTimes?: boolean | undefined } };
}

export interface HazardsTest {
	readonly proportionalHazards?: ProportionalHazards;
	readonly warnings: readonly Finding[];
}

/** Returns the words of the longest sum of {@link testHazards}, for `maxLength`. */
export function hazardsTestLength(terms: number): number {
	return 2 * (terms + 2 * packedLength(terms));
}

export function* testHazards(fit: Fitted, transform: Transform): Steps<ExactSum, HazardsTest> {
	const { pool, events, solution } = fit;
	const eventTimes = (table: StudyTable) => {
		const { time, y } = pool.frameOf(table);
		return time.filter((_, row) => y[row] === 1);
	};
	if (transform === "log") {
		const local = (table: StudyTable) =>
			Float64Array.of(eventTimes(table).filter((time) => time <= 0).length);
		const [zeros] = yield { name: "events at time 0", length: 1, span: "counts", local };
		if (zeros !== 0) return { warnings: [createFinding("study.untested_hazards/time_zero")] };
	}

	// Standardizing g changes no test, and gives the sums a known size.
	const transforms = { log, identity: (time: number) => time };
	const apply =
		transform === "km"
			? yield* estimateRiskBefore(pool, fit.end, fit.model.spec.revealTimes)
			: transforms[transform];
	const bounds = [transform === "log" ? -10 : 0, apply(pool.design.time!.bounds[1])] as const;
	const values = (table: StudyTable) => eventTimes(table).map((time) => apply(time));
	const [moments] = yield* momentsOf(
		[{ count: events, bounds, values }],
		pool.organizations,
		MAX_MOMENT_SUMS,
	);
	const { mean, spread } = moments!;
	if (spread === 0) return { warnings: [createFinding("study.untested_hazards/one_time")] };

	const p = solution.beta.length;
	const span = new Float64Array(hazardsTestLength(p) / 2).fill(64).fill(16 * Math.sqrt(events), 0, p);
	const local = localTerms(fit.risks, p, (time) => (apply(time) - mean) / spread);
	const sum = { name: "proportional hazards", length: span.length, span, ...local };
	const { total } = yield* preciseSum(sum, pool.organizations);
	return { proportionalHazards: { transform, ...testsOf(fit, total) }, warnings: [] };
}

/** The score of the terms times g, and the packed information weighted by g and by g². */
function localTerms({ inMemory, streamed }: LocalRisks, p: number, g: (time: number) => number): LocalValues {
	return {
		local(table) {
			const [risks, totals] = inMemory(table);
			const { ofRiskSets, ofRows } = weightedTerms(totals, p, g);
			return ofRows(risks).map((value, i) => value + ofRiskSets[i]!);
		},
		*scans() {
			const { totals, risksIn } = yield* streamed();
			const { ofRiskSets, ofRows } = weightedTerms(totals, p, g);
			const sums = yield* sumOverBlocks(ofRiskSets.length, (block) => ofRows(risksIn(block)));
			return sums.map((value, i) => value + ofRiskSets[i]!);
		},
	};
}

/** The information is linear in the events' weights, so multiplying those by g weights each time's part by g. */
function weightedTerms(totals: CellTotals, p: number, g: (time: number) => number) {
	const factors = totals.events.map((count, cell) => (count > 0 ? g(totals.times![cell]!) : 0));
	const powers = [factors, factors.map((factor) => factor * factor)].map((power) => {
		const eventWeight = totals.eventWeight.map((weight, cell) => weight * power[cell]!);
		return riskSetTerms({ ...totals, eventWeight }, eventWeight, p);
	});
	const joined = (score: Float64Array, derivatives: Float64Array[]) =>
		Float64Array.from([score, ...derivatives.map((one) => one.subarray(1 + p))].flatMap((one) => [...one]));

	const ofRows = (risks: Risks) => {
		const { group, weight } = risks.sets;
		const [score, { means }] = [new Float64Array(p), powers[0]!.baseline];
		for (const [row, own] of group.entries())
			for (let j = 0; own % 2 === 0 && j < p; j++)
				score[j]! += weight[row]! * factors[own / 2]! * (risks.z[row * p + j]! - means[(own / 2) * p + j]!);
		return joined(
			score,
			powers.map(({ baseline }) => rowTerms(risks, baseline)),
		);
	};
	return {
		ofRows,
		ofRiskSets: joined(
			new Float64Array(p),
			powers.map(({ terms }) => terms),
		),
	};
}

function testsOf({ pool, solution }: Fitted, total: Float64Array): Omit<ProportionalHazards, "transform"> {
	const p = solution.beta.length;
	const crossed = unpackUpper(total.slice(p, p + packedLength(p)));
	const explained = multiply(crossed, crossed);
	const remaining = unpackUpper(total.slice(p + packedLength(p))).map((value, i) => value - explained[i]!);

	// From Newton's coordinates to the columns' own. The sums used weights with a mean of 1.
	const toColumns = invertLower(transpose(solution.basis));
	const score = multiplyVector(toColumns, total.slice(0, p)).map(
		(value) => value * Math.sqrt(pool.weight.mean),
	);
	const information = sandwich(toColumns, remaining);
	const own = multiply(toColumns, transpose(toColumns));
	const testOf = (places: readonly number[]) => {
		if (places.some((j) => information[j * p + j]! < MIN_INFORMATION * own[j * p + j]!)) return undefined;
		const block = Float64Array.from(places.flatMap((i) => places.map((j) => information[i * p + j]!)));
		return quadraticTest(
			TEST_NAMES.score,
			Float64Array.from(places, (j) => score[j]!),
			block,
		);
	};

	const all = [...pool.design.terms.keys()];
	const terms = [...Map.groupBy(all, (j) => pool.design.terms[j]!.label)].map(([term, places]) => {
		const test = testOf(places);
		return { term, ...(test && { test }) };
	});
	const global = testOf(all);
	return { terms, ...(global && { global }) };
}
