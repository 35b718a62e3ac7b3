/**
 * The server optimizer, which applies a round's released sum to the global model.
 *
 * Every node runs it and must get the same bits. It therefore uses only exactly rounded IEEE operations in a
 * fixed order, and its state is explicit, serializable and hashable. It only post-processes released values.
 */
import { z } from "zod";
import { decodeCanonical, encodeCanonical } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import { forEachBlock, type Values, valuesOf } from "../privacy/values.ts";
import { allFinite } from "./finite.ts";
import { float32AsBytes, float32InBytes } from "./littleEndian.ts";
import { blend, descend } from "./vectors/passes.ts";

export interface OptimizerSettings {
	/** Step size, > 0. */
	readonly learningRate: number;
	/** Decay of the velocity, in [0, 1); 0 is plain gradient descent. beta1 of the adaptive rules. */
	readonly momentum: number;
	/** Scales each coordinate by the root of its accumulated squared gradients. Absent for gradient descent. */
	readonly adaptive?: AdaptiveRule;
	/** Multiplies the step size for consecutive runs of parameters. The list repeats if it is too short. */
	readonly factors?: readonly RateFactor[] | undefined;
}

export interface RateFactor {
	/** The number of parameters, at least 1. */
	readonly length: number;
	readonly factor: number;
}

/** The rule for accumulating each coordinate's squared gradients. */
interface AdaptiveRule {
	/**
	 * - `adam`: an exponential moving average (Kingma, Ba 2015).
	 * - `yogi`: moves toward the new square by a fraction of that square, so it shrinks slowly (Zaheer et al.
	 *   2018).
	 * - `adagrad`: the sum (Duchi et al. 2011).
	 *
	 * For their use as global optimizers in federated averaging, see Reddi et al. 2021, arXiv:2003.00295.
	 */
	readonly rule: "adam" | "yogi" | "adagrad";
	/** beta2 of adam and yogi, in (0, 1). Adagrad has no decay and ignores it. */
	readonly secondMomentDecay: number;
	/**
	 * Added to the root, > 0. Noise keeps the root away from 0, so small values have no effect with
	 * differential privacy.
	 */
	readonly epsilon: number;
}

/**
 * Moments are float32, as in other training frameworks. This halves the data that a returning member must
 * fetch.
 */
export interface OptimizerState {
	/** Steps taken. */
	readonly step: number;
	/**
	 * The velocity or, with an adaptive rule, the mean gradient. One value per parameter; empty without
	 * momentum.
	 */
	readonly velocity: Float32Array;
	/** The adaptive rule's accumulated squared gradients, one value per parameter. */
	readonly squares?: Float32Array;
}

/** The state before the first step. @throws AlthingError `learning.invalid_optimizer`. */
export function initialOptimizerState(settings: OptimizerSettings, parameterCount: number): OptimizerState {
	requireSettings(settings);
	const velocity = new Float32Array(settings.momentum === 0 ? 0 : parameterCount);
	return settings.adaptive === undefined
		? { step: 0, velocity }
		: { step: 0, velocity, squares: new Float32Array(parameterCount) };
}

/**
 * Applies one optimizer step. Heavy-ball gradient descent (Polyak, 1964) computes v <- momentum v + g, p <- p
 * - learningRate v. An adaptive rule computes p <- p - learningRate m / (sqrt(v) + epsilon), with Adam's bias
 * correction (Kingma, Ba 2015, algorithm 1) for the moments that decay.
 * @param gradient the estimate of the mean gradient; for FedAvg the pseudo-gradient, which is minus the mean
 *   delta
 * @param inPlace overwrites the arguments with the results, so they are lost if this throws; otherwise they
 *   are unchanged
 * @returns the new parameters and state
 * @throws AlthingError `learning.invalid_optimizer`, `learning.parameter_count`, or `learning.not_finite` if
 *   the gradient or the result is not finite, in which case the step is not taken.
 */
export function applyGradient(
	settings: OptimizerSettings,
	state: OptimizerState,
	parameters: Float32Array,
	gradient: Float64Array | Values,
	inPlace = false,
): { parameters: Float32Array; state: OptimizerState } {
	requireSettings(settings);
	requireLengths(settings, state, parameters.length, gradient.length);
	const { step, ...before } = state;
	const moments = inPlace ? before : sameLengths(before);
	const next = inPlace ? parameters : new Float32Array(parameters.length);
	const move = settings.adaptive === undefined ? heavyBall : scaled;
	const applyFactors = settings.factors && inRuns(settings.factors);
	forEachBlock(gradient instanceof Float64Array ? valuesOf(gradient) : gradient, (block, from) => {
		move(settings, state, block, from, moments);
		applyFactors?.(block);
		const stepped = next.subarray(from, from + block.length);
		if (!inPlace) stepped.set(parameters.subarray(from, from + block.length));
		descend(stepped, block, settings.learningRate);
		if (allFinite(stepped)) return;
		const first = from + stepped.findIndex((value) => !Number.isFinite(value));
		throw diverges(`Parameter ${first} would no longer be finite`, step);
	});
	if (moments.squares !== undefined && !allFinite(moments.squares))
		throw diverges("A squared gradient is no longer finite", step);
	return { parameters: next, state: { step: step + 1, ...moments } };
}

/** Returns a function that multiplies consecutive blocks of a vector by their factors. */
function inRuns(factors: readonly RateFactor[]): (block: Float64Array) => void {
	let [run, left] = [-1, 0];
	return (block) => {
		for (let i = 0; i < block.length; i++, left--) {
			if (left === 0) {
				run = (run + 1) % factors.length;
				left = factors[run]!.length;
			}
			block[i]! *= factors[run]!.factor;
		}
	};
}

type Moments = Omit<OptimizerState, "step">;

function sameLengths({ velocity, squares }: Moments): Moments {
	return {
		velocity: new Float32Array(velocity.length),
		...(squares === undefined ? {} : { squares: new Float32Array(squares.length) }),
	};
}

/**
 * Turns a block of the gradient into the direction that is subtracted from its parameters, and writes the
 * updated moments.
 */
type Move = (
	settings: OptimizerSettings,
	state: OptimizerState,
	block: Float64Array,
	from: number,
	next: Moments,
) => void;

const heavyBall: Move = ({ momentum }, { velocity }, block, from, next) => {
	if (momentum === 0) return;
	const moved = next.velocity.subarray(from, from + block.length);
	blend(moved, momentum, velocity.subarray(from), 1, block);
	block.set(moved);
};

const scaled: Move = ({ momentum, adaptive }, { velocity, squares, step }, block, from, next) => {
	const { rule, secondMomentDecay, epsilon } = adaptive!;
	const meanWeight = 1 - integerPower(momentum, step + 1);
	const squareWeight = rule === "adagrad" ? 1 : 1 - integerPower(secondMomentDecay, step + 1);
	for (let i = 0; i < block.length; i++) {
		const at = from + i;
		const gradient = block[i]!;
		next.squares![at] = squareAfter(rule, secondMomentDecay, squares![at]!, gradient * gradient);
		if (momentum > 0) next.velocity[at] = momentum * velocity[at]! + (1 - momentum) * gradient;
		const mean = momentum > 0 ? next.velocity[at]! : gradient;
		block[i] = mean / meanWeight / (Math.sqrt(next.squares![at]! / squareWeight) + epsilon);
	}
};

function squareAfter(rule: AdaptiveRule["rule"], decay: number, before: number, square: number): number {
	switch (rule) {
		case "adam":
			return decay * before + (1 - decay) * square;
		case "yogi":
			return before - (1 - decay) * Math.sign(before - square) * square;
		case "adagrad":
			return before + square;
	}
}

function diverges(what: string, step: number): AlthingError {
	return new AlthingError("learning.not_finite", `${what}: training diverges; lower the learning rate.`, {
		step,
	});
}

/** Uses repeated multiplication, because Math.pow is not exactly rounded and differs between engines. */
export function integerPower(base: number, exponent: number): number {
	let power = 1;
	for (let i = 0; i < exponent && power > 0; i++) power *= base;
	return power;
}

function requireLengths(
	{ momentum, adaptive }: OptimizerSettings,
	{ velocity, squares }: OptimizerState,
	count: number,
	gradient: number,
): void {
	const wanted = {
		velocity: momentum === 0 ? 0 : count,
		squares: adaptive === undefined ? undefined : count,
	};
	if (gradient === count && velocity.length === wanted.velocity && squares?.length === wanted.squares) return;
	throw new AlthingError(
		"learning.parameter_count",
		`The optimizer was given ${count} parameters, ${gradient} gradient values and a state of ${velocity.length} and ${squares?.length ?? 0} values: they belong to different models or settings.`,
		{ parameters: count, gradient, velocity: velocity.length },
	);
}

/**
 * Returns a state's bytes in parts, without copying the moments: canonical CBOR of
 * `step`, `squares` if present, and `velocity`.
 */
export function optimizerStateParts({ step, velocity, squares }: OptimizerState): Uint8Array[] {
	const entries = squares === undefined ? { velocity } : { squares, velocity };
	return [
		Uint8Array.of(CBOR_MAP | (1 + Object.keys(entries).length)),
		encodeCanonical("step"),
		encodeCanonical(step),
		...Object.entries(entries).flatMap(([name, values]) => {
			const bytes = float32AsBytes(values);
			return [encodeCanonical(name), byteStringHead(bytes.length), bytes];
		}),
	];
}

const CBOR_MAP = 0xa0;

/** Returns the CBOR header of a byte string, which differs from an integer's only in its major type. */
function byteStringHead(length: number): Uint8Array {
	const head = encodeCanonical(length).slice();
	head[0]! |= 0x40;
	return head;
}

const stateSchema = z.strictObject({
	step: z.int().min(0),
	velocity: z.instanceof(Uint8Array),
	squares: z.instanceof(Uint8Array).optional(),
});

/** @throws AlthingError `learning.invalid_optimizer_state` or `encoding.*` when the bytes are damaged. */
export function decodeOptimizerState(bytes: Uint8Array): OptimizerState {
	const parsed = stateSchema.safeParse(decodeCanonical(bytes));
	if (parsed.success) {
		// The decoder returns its own copies, so these arrays do not alias `bytes`.
		const velocity = float32InBytes(parsed.data.velocity);
		const squares = parsed.data.squares === undefined ? {} : { squares: float32InBytes(parsed.data.squares) };
		if (allFinite(velocity) && allFinite(squares.squares ?? new Float32Array()))
			return { step: parsed.data.step, velocity, ...squares };
	}
	throw new AlthingError(
		"learning.invalid_optimizer_state",
		"The stored optimizer state is damaged: resume from an earlier checkpoint.",
	);
}

function requireSettings({ learningRate, momentum, adaptive }: OptimizerSettings): void {
	const fraction = (value: number): boolean => value >= 0 && value < 1;
	const positive = (value: number): boolean => value > 0 && value < Number.POSITIVE_INFINITY;
	const ruleIsGood =
		adaptive === undefined ||
		(fraction(adaptive.secondMomentDecay) && adaptive.secondMomentDecay > 0 && positive(adaptive.epsilon));
	if (positive(learningRate) && fraction(momentum) && ruleIsGood) return;
	throw new AlthingError(
		"learning.invalid_optimizer",
		`The learning rate must be positive and the momentum in [0, 1), not ${learningRate} and ${momentum}. An adaptive optimizer also needs a second-moment decay in (0, 1) and a positive epsilon.`,
		{ learningRate, momentum },
	);
}
