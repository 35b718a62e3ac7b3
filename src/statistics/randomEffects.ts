/** The random-effects model of a meta-analysis. */
import { log } from "./elementary.ts";
import { sumOf } from "./sumOf.ts";

/** The search for tau² descends from its bound in these steps, over 24 orders of magnitude. */
const GRID_RATIO = 0.8;
const GRID_STEPS = 250;
const BISECTIONS = 60;

interface Effect {
	readonly estimate: number;
	/** Positive. */
	readonly variance: number;
}

/** Returns the weighted mean at a variance between sites, with the restricted log likelihood and its slope, both doubled. */
export function weighEffects(effects: readonly Effect[], tauSquared: number) {
	const weights = effects.map(({ variance }) => 1 / (variance + tauSquared));
	const total = sumOf(weights);
	const shares = weights.map((weight) => weight / total);
	const mean = sumOf(effects.map(({ estimate }, i) => shares[i]! * estimate));
	const squares = effects.map(({ estimate }, i) => weights[i]! * (estimate - mean) * (estimate - mean));
	const q = sumOf(squares);
	const likelihood = sumOf(weights.map(log)) - log(total) - q;
	const slope = sumOf(weights.map((weight, i) => weight * (squares[i]! - 1 + shares[i]!)));
	return { total, shares, mean, q, likelihood, slope };
}

/**
 * Returns the REML estimate of the variance between sites. The restricted likelihood can have several maxima, so this
 * bisects each one on a grid, and takes the highest.
 */
export function estimateTauSquared(effects: readonly Effect[]): number {
	const estimates = effects.map(({ estimate }) => estimate);
	const range = Math.max(...estimates) - Math.min(...estimates);
	const isRising = (tauSquared: number) => weighEffects(effects, tauSquared).slope > 0;

	let best = 0;
	// The likelihood falls from here on.
	let above = 4 * range * range + Math.max(...effects.map(({ variance }) => variance));
	for (let step = 0; step < GRID_STEPS; step++, above *= GRID_RATIO) {
		let [low, high] = [above * GRID_RATIO, above];
		if (!isRising(low) || isRising(high)) continue;
		for (let halving = 0; halving < BISECTIONS; halving++) {
			const middle = (low + high) / 2;
			[low, high] = isRising(middle) ? [middle, high] : [low, middle];
		}
		if (weighEffects(effects, low).likelihood > weighEffects(effects, best).likelihood) best = low;
	}
	return best;
}
