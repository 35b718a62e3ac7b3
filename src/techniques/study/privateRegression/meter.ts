/** The fixed sequence of a private fit's sums, and the only path by which the fit learns about the records. */
import type { NoisedSum, Steps } from "../contract/analysis.ts";

export type Noised<Result> = Steps<NoisedSum, Result>;

/** A stage's number of Newton steps, and the budget weights of its information matrix and of all its scores. */
export interface StagePlan {
	readonly steps: number;
	readonly information: number;
	readonly scores: number;
}

export const ZOOMS = 2;
export const EARLY_STAGES: readonly StagePlan[] = [
	{ steps: 4, information: 40, scores: 35 },
	{ steps: 4, information: 50, scores: 45 },
	{ steps: 3, information: 50, scores: 55 },
];
/** The last stage measures its information matrix twice: before and after its steps. */
export const LAST_STAGE: StagePlan = { steps: 6, information: 85, scores: 380 };
const WEIGHTS = {
	counts: 15,
	window: 14,
	centers: 25,
	spreads: 15,
	"event times": 15,
	"life table": 45,
	sizes: 5,
	variance: 40,
	tilt: 15,
} as const;
/** The last cut of residuals decides the bias from a long tail. */
const RESIDUAL_WEIGHTS = { early: 8, last: 70 };
/** Numbers and counts have no known variance, so their standard errors depend more on the scatter. */
const SCATTER_WEIGHTS = { bounded: 35, cut: 120 };

type SumName = keyof typeof WEIGHTS | "residuals" | "information" | "score" | "scatter";
export type Schedule = readonly { readonly name: SumName; readonly share: number }[];

/** The public facts that decide which sums a fit takes. */
export interface Needs {
	readonly hasNumbers: boolean;
	readonly hasBaseline: boolean;
	readonly cutsResiduals: boolean;
}

/** Returns every sum of a fit in order, with its share of mu². The shares add up to 1. */
export function scheduleOf({ hasNumbers, hasBaseline, cutsResiduals }: Needs): Schedule {
	const sums = (name: SumName, count: number, weight: number) =>
		Array.from({ length: count }, () => ({ name, weight }));
	const fixed = (name: keyof typeof WEIGHTS, count = 1) => sums(name, count, WEIGHTS[name]);
	const all = [
		...fixed("counts"),
		...fixed("window", hasNumbers ? ZOOMS : 0),
		...fixed("centers"),
		...fixed("spreads", Number(hasNumbers)),
		...fixed("event times", Number(hasBaseline)),
		...fixed("life table", Number(hasBaseline)),
		...[...EARLY_STAGES, LAST_STAGE].flatMap((stage) => [
			...sums("residuals", Number(cutsResiduals), RESIDUAL_WEIGHTS[stage === LAST_STAGE ? "last" : "early"]),
			...fixed("sizes"),
			...sums("information", 1, stage.information),
			...sums("score", stage.steps, stage.scores / stage.steps),
		]),
		...sums("information", 1, LAST_STAGE.information),
		...fixed("variance"),
		...sums("scatter", 1, SCATTER_WEIGHTS[cutsResiduals ? "cut" : "bounded"]),
		...fixed("tilt", Number(hasBaseline)),
	];
	const total = all.reduce((sum, { weight }) => sum + weight, 0);
	return all.map(({ name, weight }) => ({ name, share: weight / total }));
}

export interface Measured {
	readonly total: Float64Array;
	/** The standard deviation of the noise in each coordinate. */
	readonly noise: number;
}

/** Requests the sums of a schedule, one after the other. */
export class Meter {
	readonly mu: number;
	readonly #schedule: Schedule;
	#taken = 0;

	constructor(schedule: Schedule, mu: number) {
		this.#schedule = schedule;
		this.mu = mu;
	}

	/** Returns the standard deviation of the next sum's noise, for a bound of 1. */
	nextNoise(): number {
		return 1 / (this.mu * Math.sqrt(this.#schedule[this.#taken]!.share));
	}

	*measure(name: SumName, sum: Omit<NoisedSum, "name">): Noised<Measured> {
		if (this.#schedule[this.#taken]?.name !== name) throw new Error(`The sum "${name}" is out of order.`);
		const noise = sum.bound * this.nextNoise();
		return { total: yield { ...sum, name: `${name} ${++this.#taken}` }, noise };
	}
}

/** Returns the nearest value within the limits, and `high` for NaN. */
export function clamp(value: number, low: number, high: number): number {
	return value <= high ? Math.max(value, low) : high;
}
