/**
 * Allocates a total (epsilon, delta) across phases or rounds, by a fixed shape or by minimizing the expected
 * utility loss. The noise is then scaled until the accountant's total meets the target without exceeding it.
 */
import { AlthingError } from "#crypto/error.ts";
import { epsilonBounds } from "../accounting/accountant.ts";
import { calibrate } from "../accounting/calibration.ts";
import { gaussian, poissonSampled } from "../accounting/events.ts";
import { lowestPoint } from "../accounting/numerics/goldenSection.ts";
import { curveOf, epsilonFromRdp, rdpOf } from "../accounting/rdp.ts";
import { eventOfPhases, type Phase, requirePhases } from "./phases.ts";

/**
 * The rule for each round's share of the budget, rho = 1 / (2 z^2). `sensitivityProportional` follows the
 * sensitivity, and `optimal` minimizes the utility loss.
 */
export type Strategy =
	| { readonly kind: "uniform" | "increasing" | "decreasing" | "sensitivityProportional" }
	| { readonly kind: "optimal" }
	/** Each round's share is `ratio` times the one before, ratio > 0. */
	| { readonly kind: "geometric"; readonly ratio: number };

export interface AllocationRequest {
	readonly epsilon: number;
	readonly delta: number;
	readonly phases: readonly Phase[];
	readonly strategy: Strategy;
	/**
	 * The maximum number of participants that add the same person to a sum; 1 by default. It scales the noise of all
	 * phases by one factor.
	 */
	readonly sitesPerPerson?: number | undefined;
	/**
	 * Returns one round's utility loss at a noise variance. It must be convex and increasing, and defaults to
	 * weight x variance. Only `optimal` uses it to allocate.
	 */
	readonly loss?: (variance: number, phase: Phase) => number;
}

interface PhaseAllocation {
	readonly name: string;
	readonly rounds: number;
	readonly noiseMultiplier: number;
	/** Standard deviation of a round's noise, in the phase's units: noiseMultiplier x sensitivity. */
	readonly sigma: number;
	/** The epsilon of this phase alone at the same delta. These values do not add up to the total. */
	readonly epsilonAlone: number;
}

export interface Allocation {
	readonly phases: readonly PhaseAllocation[];
	/** The accountant's bound for all phases, at most the requested epsilon. */
	readonly epsilon: number;
	readonly delta: number;
	/** Expected loss of utility: sum over the phases of rounds x loss. */
	readonly loss: number;
}

/**
 * @throws AlthingError `privacy.bad_plan`, `privacy.bad_target`, `privacy.bad_delta`,
 *   `privacy.unreachable_target` when no noise is enough
 */
export function allocate(request: AllocationRequest): Allocation {
	const { epsilon, delta, phases, strategy, sitesPerPerson } = request;
	requirePhases(phases);
	const loss = request.loss ?? ((variance, { weight }) => weight * variance);
	const shape =
		strategy.kind === "optimal"
			? optimalMultipliers({ epsilon, delta, phases, loss })
			: sharesOf(strategy, phases).map((share) => 1 / Math.sqrt(share));
	const scale = calibrate({
		epsilon,
		delta,
		eventOf: (factor) =>
			eventOfPhases(
				phases,
				shape.map((multiplier) => factor * multiplier),
				sitesPerPerson,
			),
	});
	const multipliers = shape.map((multiplier) => scale * multiplier);
	return {
		phases: phases.map((phase, i) => ({
			name: phase.name,
			rounds: phase.rounds,
			noiseMultiplier: multipliers[i]!,
			sigma: multipliers[i]! * phase.sensitivity,
			epsilonAlone: epsilonBounds(eventOfPhases([phase], [multipliers[i]!], sitesPerPerson), delta).upper,
		})),
		epsilon: epsilonBounds(eventOfPhases(phases, multipliers, sitesPerPerson), delta).upper,
		delta,
		loss: totalLoss(phases, multipliers, loss),
	};
}

type Loss = NonNullable<AllocationRequest["loss"]>;

function totalLoss(phases: readonly Phase[], multipliers: readonly number[], loss: Loss): number {
	return phases.reduce(
		(sum, phase, i) => sum + phase.rounds * loss((multipliers[i]! * phase.sensitivity) ** 2, phase),
		0,
	);
}

/**
 * Returns each phase's per-round share of the budget, up to a common factor. Phases are in chronological
 * order.
 */
function sharesOf(strategy: Exclude<Strategy, { kind: "optimal" }>, phases: readonly Phase[]): number[] {
	let before = 0;
	// Each phase is represented by its middle round.
	const middles = phases.map(({ rounds }) => {
		const middle = before + (rounds - 1) / 2;
		before += rounds;
		return middle;
	});
	switch (strategy.kind) {
		case "uniform":
			return phases.map(() => 1);
		case "increasing":
			return middles.map((middle) => middle + 1);
		case "decreasing":
			return middles.map((middle) => before - middle);
		case "geometric": {
			const { ratio } = strategy;
			if (!(ratio > 0 && ratio < Number.POSITIVE_INFINITY)) {
				throw new AlthingError(
					"privacy.bad_plan",
					`The ratio of a geometric plan must be positive and finite, not ${ratio}.`,
				);
			}
			// Measure from the middle of the plan, to avoid overflow in long plans.
			return middles.map((middle) => ratio ** (middle - before / 2));
		}
		case "sensitivityProportional":
			return phases.map(({ sensitivity }) => sensitivity);
	}
}

/** The search range for the logarithm of the noise multiplier. */
const MIN_LOG = Math.log(0.05);
const MAX_LOG = Math.log(1e5);
const SETTLED = 1e-4;
const MAX_REPETITIONS = 6;

/**
 * Minimizes sum n_i L_i(z_i^2 S_i^2) subject to sum n_i rdp_a(q_i, z_i) = budget. A Lagrange multiplier
 * separates the phases, so that each minimizes L_i + lambda rdp_a in one dimension. Iteration sets a to the
 * best RDP order of the solution, and moves the budget until the tight accountant meets the target.
 *
 * Without sampling, rdp_a = a / (2 z^2), and z_i^2 is proportional to 1 / (S_i sqrt(w_i)) for any a. This is
 * exact for every accountant, because Gaussians compose by 1/z^2. With sampling, the solution is optimal for
 * RDP accounting and nearly optimal for the tight accountant.
 */
function optimalMultipliers(request: {
	readonly epsilon: number;
	readonly delta: number;
	readonly phases: readonly Phase[];
	readonly loss: Loss;
}): number[] {
	const { epsilon, delta, phases, loss } = request;
	const solve = (order: number, logLambda: number) =>
		phases.map((phase) =>
			Math.exp(
				lowestPoint(
					(logMultiplier) => {
						const multiplier = Math.exp(logMultiplier);
						const cost = costOf(phase, multiplier, order);
						return loss((multiplier * phase.sensitivity) ** 2, phase) + Math.exp(logLambda) * cost;
					},
					MIN_LOG,
					MAX_LOG,
					1e-7,
				).x,
			),
		);
	const renyi = (multipliers: readonly number[]) =>
		epsilonFromRdp(rdpOf(eventOfPhases(phases, multipliers)), delta);
	let order = 16;
	let target = epsilon;
	for (let repetition = 0; ; repetition++) {
		// A larger lambda gives more noise and a smaller epsilon.
		let low = -60;
		let high = 60;
		while (high - low > 1e-7) {
			const middle = (low + high) / 2;
			if (renyi(solve(order, middle)).epsilon > target) low = middle;
			else high = middle;
		}
		const multipliers = solve(order, high);
		const spent = epsilonBounds(eventOfPhases(phases, multipliers), delta).upper;
		const found = Math.max(2, Math.round(renyi(multipliers).order));
		const settled = found === order && Math.abs(spent / epsilon - 1) < SETTLED;
		if (settled || repetition === MAX_REPETITIONS) return multipliers;
		order = found;
		// The tight accountant allows more than RDP does, so adjust the RDP target to match.
		target *= epsilon / spent;
	}
}

/** Returns the RDP of one round at an integer order. */
function costOf({ samplingProbability }: Phase, multiplier: number, order: number): number {
	return curveOf(poissonSampled(samplingProbability, gaussian(multiplier)), [order])[0]!;
}
