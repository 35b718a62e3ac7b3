/**
 * The local update rule: SGD with optional momentum, proximal term and control variate. The extra terms are
 * public or already released, so they do not change the privacy cost of a DP-SGD step.
 */
import { AlthingError } from "../../crypto/error.ts";
import type { Vector } from "../privacy/values.ts";
import { descend } from "./vectors/passes.ts";

export interface DescentRule {
	/** Step size, > 0. */
	readonly learningRate: number;
	/** Local heavy-ball momentum in [0, 1), reset every round. Defaults to 0. */
	readonly momentum?: number;
	/**
	 * Adds weight (p - anchor) to the gradient, with weight >= 0. This is FedProx (Li et al. 2020,
	 * arXiv:1812.06127) for the global model and Ditto for a personal one.
	 */
	readonly proximal?: { readonly weight: number; readonly anchor: Float32Array };
	/** Added to every gradient: c - c_i of SCAFFOLD (Karimireddy et al. 2020, arXiv:1910.06378). */
	readonly correction?: Float64Array;
	/** 1 for a trainable parameter, 0 for a frozen one. By default, all are trainable. */
	readonly moving?: Uint8Array;
}

export class Descent {
	readonly #rule: DescentRule;
	readonly #parameters: Float32Array;
	readonly #velocity: Float64Array | undefined;

	/**
	 * @param parameters updated in place by every step
	 * @throws AlthingError `learning.invalid_argument` if the rule is out of range or its length does not match
	 */
	constructor(rule: DescentRule, parameters: Float32Array) {
		requireRule(rule, parameters.length);
		this.#rule = rule;
		this.#parameters = parameters;
		this.#velocity = (rule.momentum ?? 0) > 0 ? new Float64Array(parameters.length) : undefined;
	}

	/**
	 * @param sum the sum of gradients; the step descends along sum / divisor
	 * @param from the first parameter that the sum belongs to, if it is only a part
	 */
	step(sum: Vector, divisor: number, from = 0): void {
		const { learningRate, momentum = 0, proximal, correction, moving } = this.#rule;
		const parameters = this.#parameters;
		const velocity = this.#velocity;
		if ((moving ?? proximal ?? correction ?? velocity) === undefined) {
			descend(parameters.subarray(from, from + sum.length), sum, learningRate / divisor);
			return;
		}
		for (let i = from; i < from + sum.length; i++) {
			if (moving !== undefined && moving[i] === 0) continue;
			let gradient = sum[i - from]! / divisor;
			if (proximal !== undefined) gradient += proximal.weight * (parameters[i]! - proximal.anchor[i]!);
			if (correction !== undefined) gradient += correction[i]!;
			if (velocity !== undefined) {
				velocity[i] = momentum * velocity[i]! + gradient;
				gradient = velocity[i]!;
			}
			parameters[i]! -= learningRate * gradient;
		}
	}
}

/**
 * Returns the total displacement, in learning rates, that K steps with a constant unit gradient would cause.
 * This is the norm of FedNova's weights a (Wang et al. 2020, arXiv:2007.07481, section 4), and equals K
 * without momentum or a proximal term.
 * @param steps K, a whole number >= 0
 */
export function accumulatedSteps(
	steps: number,
	{ learningRate, momentum = 0, proximal }: Pick<DescentRule, "learningRate" | "momentum" | "proximal">,
): number {
	const pull = proximal?.weight ?? 0;
	let moved = 0;
	let velocity = 0;
	for (let step = 0; step < steps; step++) {
		velocity = momentum * velocity + 1 - learningRate * pull * moved;
		moved += velocity;
	}
	return moved;
}

function requireRule(
	{ learningRate, momentum = 0, proximal, correction, moving }: DescentRule,
	count: number,
) {
	const refuse = (message: string): never => {
		throw new AlthingError("learning.invalid_argument", message);
	};
	if (!(Number.isFinite(learningRate) && learningRate > 0))
		refuse(`The local learning rate must be a positive number, not ${learningRate}.`);
	if (!(momentum >= 0 && momentum < 1)) refuse(`The local momentum must be in [0, 1), not ${momentum}.`);
	if (proximal !== undefined && !(Number.isFinite(proximal.weight) && proximal.weight >= 0))
		refuse(`The weight of the proximal term must be finite and not negative, but is ${proximal.weight}.`);
	for (const vector of [proximal?.anchor, correction, moving]) {
		if (vector !== undefined && vector.length !== count)
			refuse(`A local step was given ${vector.length} values for ${count} parameters.`);
	}
}
