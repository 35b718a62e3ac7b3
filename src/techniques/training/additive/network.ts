/**
 * Writes an additive model as an ordinary perceptron with two ReLU layers, so that it is served, evaluated and exported as
 * any network is.
 *
 * A signal is an affine function of the terms: each output without its interactions, and a + b and a - b for each pair. The
 * first layer has a hinge for each bend of each curve, and carries the rest of each signal as relu(s) and relu(-s). The
 * second has relu(s) and relu(-s) of each whole signal. Their difference is s, and their sum is |s|. The units of
 * cells follow in both layers (cellUnits.ts).
 *
 * A stored model is only its state, and is known by the hash of this network. So its bits must never change.
 */
import { type Model, parameterCount, parameterLayout } from "#src/learning/model.ts";
import { dot } from "#src/statistics/matrices.ts";
import { BENDS, KNOTS } from "../job/additiveChoice.ts";
import { type AdditiveState, requireFinite } from "./additiveState.ts";
import { type Dense, writeCells } from "./cellUnits.ts";
import { codeEffect, gapEffect, rareGapsOf } from "./gaps.ts";
import { factorWeights, pairLine } from "./pairs.ts";
import { type Shape, shapesOf, type Terms, writeCurve } from "./terms.ts";
import { termWeights } from "./whitening.ts";

/**
 * @param model the perceptron of `additiveLayers`
 * @throws AlthingError `learning.not_finite`
 */
export function networkOf(model: Model, terms: Terms, state: AdditiveState): Float32Array {
	const parameters = new Float32Array(parameterCount(model));
	if (state.whitening.length === 0) return parameters;

	const tensors = parameterLayout(model).map(({ offset, length }) =>
		parameters.subarray(offset, offset + length),
	);
	const layer = (index: number): Dense => ({ kernel: tensors[2 * index]!, bias: tensors[2 * index + 1]! });
	const shapes = shapesOf(terms, state.quantiles);
	writeHinges(terms, shapes, layer(0));
	for (const [signal, weights] of signalsOf(terms, state).entries())
		writeSignal(terms, shapes, state, { signal, weights }, [layer(0), layer(1)]);
	writeOutputs(terms, state, layer(2));
	writeCells(terms, shapes, state, [layer(0), layer(1), layer(2)]);
	requireFinite(parameters);
	return parameters;
}

function bendsOf({ low, knots, high }: Shape): number[] {
	return [low, ...knots, high];
}

function writeHinges({ curves }: Terms, shapes: readonly Shape[], { kernel, bias }: Dense): void {
	for (const [curve, { input, hasFlag, largest }] of curves.entries())
		for (const [k, bend] of bendsOf(shapes[curve]!).entries()) {
			const unit = curve * BENDS + k;
			kernel[input * bias.length + unit] = 1;
			bias[unit] = -bend;
			// A missing value turns all hinges off, whatever replaces it.
			if (hasFlag) kernel[(input + 1) * bias.length + unit] = -2 * (largest - shapes[curve]!.low);
		}
}

/** Returns each signal's weights on the centered terms. */
function signalsOf(terms: Terms, { whitening, average, factors, pairs }: AdditiveState): Float64Array[] {
	const weights = termWeights(terms, whitening, average);
	const ofOutputs = Array.from({ length: terms.outputs }, (_, output) =>
		weights.filter((_, at) => at % terms.outputs === output),
	);
	return ofOutputs.concat(
		pairs.flatMap(({ first, second }) => {
			const [a, b] = [factorWeights(terms, factors, first), factorWeights(terms, factors, second)];
			return [a.map((weight, i) => weight + b[i]!), a.map((weight, i) => weight - b[i]!)];
		}),
	);
}

function writeSignal(
	terms: Terms,
	shapes: readonly Shape[],
	state: AdditiveState,
	{ signal, weights }: { readonly signal: number; readonly weights: Float64Array },
	[first, second]: readonly [Dense, Dense],
): void {
	const { curves, direct, inputs } = terms;
	const { means } = state;
	const writeBoth = (values: Float32Array, at: number, value: number) => values.set([value, -value], at);
	const intoSecond = (unit: number, weight: number) =>
		writeBoth(second.kernel, unit * second.bias.length + 2 * signal, weight);

	const ofInputs = new Float64Array(inputs);
	let constant = 0;
	for (const { input, firstTerm, size, factor } of direct)
		for (let i = 0; i < size; i++) {
			ofInputs[input + i] = factor * weights[firstTerm + i]!;
			constant -= weights[firstTerm + i]! * means[firstTerm + i]!;
		}
	for (const gap of rareGapsOf(terms, state)) {
		const ofCodes = signal < terms.outputs ? codeEffect(terms, state, gap, signal) : 0;
		ofInputs[gap.input]! -= gapEffect(gap, means, weights) + ofCodes;
	}

	const values = new Float64Array(KNOTS);
	for (const [curve, { input, hasFlag, firstTerm }] of curves.entries()) {
		const own = weights.subarray(firstTerm, firstTerm + KNOTS);
		const bends = bendsOf(shapes[curve]!);
		const heights = bends.map((bend) => {
			writeCurve(shapes[curve]!, bend, values, 0);
			return dot(own, values) - dot(own, means.subarray(firstTerm, firstTerm + KNOTS));
		});
		constant += heights[0]!;
		if (hasFlag) ofInputs[input + 1]! -= heights[0]!;

		// Each hinge makes up for the rounding of those before it, so that a steep ramp leaves no slope behind.
		let reached = 0;
		for (let k = 0; k < BENDS; k++) {
			const slope = k + 1 < BENDS ? (heights[k + 1]! - heights[k]!) / (bends[k + 1]! - bends[k]!) : 0;
			const change = Math.fround(slope - reached);
			intoSecond(curve * BENDS + k, change);
			reached += change;
		}
	}

	const carrier = curves.length * BENDS + 2 * signal;
	for (const [input, weight] of ofInputs.entries())
		writeBoth(first.kernel, input * first.bias.length + carrier, weight);
	intoSecond(carrier, 1);
	intoSecond(carrier + 1, -1);
	writeBoth(second.bias, 2 * signal, constant);
}

/** Also applies the calibration, and returns a regression to the label's encoded units. */
function writeOutputs({ outputs, count }: Terms, state: AdditiveState, { kernel, bias }: Dense): void {
	const { average, calibration, label, pairs } = state;
	const gain = label.scale * calibration.slope;
	for (let output = 0; output < outputs; output++) {
		const write = (signal: number, weights: readonly number[]) => {
			for (const [k, weight] of weights.entries())
				kernel[(2 * signal + k) * outputs + output] = gain * weight;
		};
		write(output, [1, -1]);

		let constant = state.bias * average[average.length - outputs + output]!;
		for (const [i, pair] of pairs.entries()) {
			const { factor, shift } = pairLine(pair);
			const weight = average[(count + i) * outputs + output]!;
			write(
				outputs + 2 * i,
				[1, 1, -1, -1].map((sign) => sign * weight * factor),
			);
			constant += weight * shift;
		}
		bias[output] = gain * constant + label.scale * calibration.offsets[output]! + label.center;
	}
}
