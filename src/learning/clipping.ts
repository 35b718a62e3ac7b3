/** The modes and bounds of per-example gradient clipping in DP-SGD. engine/programs.ts does the clipping. */
import { AlthingError } from "../../crypto/error.ts";
import { MODEL_LIMITS } from "./layers.ts";
import { type Model, parameterLayout } from "./model.ts";

/**
 * The clipping modes, for an example's gradient g:
 * - `flat`: g min(1, C / |g|) (Abadi et al. 2016, arXiv:1607.00133).
 * - `automatic`: g C / (|g| + 0.01). The gradient is always rescaled, so C only sets the common scale of the
 *   gradients and the noise (Bu et al. 2022, arXiv:2206.07136).
 * - `perLayer`: each layer's part of g is clipped to its own norm (McMahan et al. 2018, arXiv:1710.06963).
 *   `norms` has one entry per layer with parameters, in order. A residual block counts as one layer.
 *
 * No example contributes more than {@link contributionBound} to the sum.
 */
export type Clipping = (
	| { readonly mode: "flat" | "automatic"; readonly norm: number }
	| { readonly mode: "perLayer"; readonly norms: readonly number[] }
) &
	Summation;

/** How a batch is added up, as the sensitivity assumes. */
export interface Summation {
	/** The most examples that are added in float32. A power of two; 512 by default. */
	readonly chunkRows?: number | undefined;
	/** Whether the rows of a batch without persons are put into chunks in a secret, uniformly random order. */
	readonly isShuffled?: boolean | undefined;
}

/** Added to the norm in automatic clipping: gamma of Bu et al. 2022, arXiv:2206.07136. */
export const AUTOMATIC_STABILITY = 0.01;

/**
 * Returns the L2 bound on one example's contribution: C, or the root of the sum of the squared per-layer
 * norms.
 */
export function contributionBound(clipping: Clipping): number {
	return clipping.mode === "perLayer" ? Math.hypot(...clipping.norms) : clipping.norm;
}

/** Splits `norm` evenly across the layers with parameters: C / sqrt(layers) each. */
export function equalLayerNorms(model: Model, norm: number): number[] {
	const layers = clippingGroups(model, "perLayer").length;
	return new Array<number>(layers).fill(norm / Math.sqrt(layers));
}

/**
 * Returns the groups of layer indices that are clipped together: one group per layer with parameters, or one
 * for all.
 */
export function clippingGroups(model: Model, mode: Clipping["mode"]): number[][] {
	const layers = [...new Set(parameterLayout(model).map(({ layer }) => layer))];
	return mode === "perLayer" ? layers.map((layer) => [layer]) : [layers];
}

/** Half a unit in the last place of float32, relative: the rounding of one operation. */
const ROUNDING = 2 ** -24;

/**
 * The smallest norm that float32 can clip to. A subnormal product is off by up to 2^-150 however small it is. An input
 * below 2^64 and 2^20 outputs make that 2^-76, which is within one rounding of this norm. The clipping factor stays normal.
 */
const MIN_NORM = 2 ** -50;

/**
 * Returns each group's target norm, slightly below the clipping norm, so that float32 rounding cannot push an
 * example above the bound that privacy accounting assumes. A sum of n squares in any order is off by at most
 * about n roundings (Higham 2002, section 4.2), and a few more follow. Squares are summed over a gradient's
 * last axis first, then over the others.
 * @throws AlthingError `learning.invalid_argument` if a norm is below 2^-50 or there is not one per layer
 */
export function clippingTargets(model: Model, clipping: Clipping): Float32Array {
	const norms = clipping.mode === "perLayer" ? clipping.norms : [clipping.norm];
	const groups = clippingGroups(model, clipping.mode);
	if (norms.length !== groups.length) {
		throw new AlthingError(
			"learning.invalid_argument",
			`Clipping per layer needs one norm for each of the ${groups.length} layers with parameters, not ${norms.length}.`,
			{ layers: groups.length, norms: norms.length },
		);
	}
	const slots = parameterLayout(model);
	let widest = 0;
	for (const { role, shape, length } of slots) {
		const columns = shape.at(-1)!;
		// An embedding's gradient has a row for each token of the record, whatever its vocabulary.
		const rows = role === "embeddings" ? MODEL_LIMITS.tokens : length / columns;
		widest = Math.max(widest, rows + columns);
	}
	const margin = 1 - (widest + layerCount(model) + 16) * ROUNDING;
	return Float32Array.from(norms, (norm) => {
		if (!(Number.isFinite(norm) && norm >= MIN_NORM)) {
			throw new AlthingError(
				"learning.invalid_argument",
				`The clipping norm must be a finite number of at least 2^-50, not ${norm}.`,
				{ norm },
			);
		}
		return norm * margin;
	});
}

/** Returns the number of layer norms that are summed, including those of layers inside residual blocks. */
function layerCount(model: Model): number {
	return model.layers.reduce(
		(count, layer) => count + (layer.kind === "residual" ? layer.layers.length + 2 : 1),
		0,
	);
}

/**
 * Returns how many of the first `examples` gradients are within their target in every group.
 * @param squaredNorms examples x groups
 */
export function countWithin(
	targets: Float32Array,
	squaredNorms: ArrayLike<number>,
	examples: number,
): number {
	let count = 0;
	for (let example = 0; example < examples; example++) {
		const first = example * targets.length;
		if (targets.every((target, group) => squaredNorms[first + group]! <= target * target)) count += 1;
	}
	return count;
}
