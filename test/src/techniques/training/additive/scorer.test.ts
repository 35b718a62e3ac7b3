/** A row's sparse and vectorized arithmetic, against the model's definition in plain dense loops. */
import { describe, expect, it } from "vitest";
import { BUCKET_BITS, bucketOfBits, bucketOfNumber } from "#src/data/features/buckets.ts";
import type { Row } from "#src/jobs/kernel/statistic.ts";
import {
	type AdditiveState,
	coordinateCount,
	initialAdditiveState,
} from "#src/techniques/training/additive/additiveState.ts";
import { type Axis, levelCount } from "#src/techniques/training/additive/cells/axes.ts";
import { type Group, newGroup } from "#src/techniques/training/additive/cells/groups.ts";
import { factorWeights, type Pair, pairLine } from "#src/techniques/training/additive/pairs.ts";
import { createGradientWriter, createSquareWriter } from "#src/techniques/training/additive/rows/products.ts";
import { scorerOf } from "#src/techniques/training/additive/scorer.ts";
import { shapesOf, type Terms, writeTerms } from "#src/techniques/training/additive/terms.ts";
import { blocksOf } from "#src/techniques/training/automatic/columns.ts";
import { rowAt } from "../exactSums.ts";
import { batchOf, drawsOf, jobOf, numbers } from "./fitting.ts";

const { uniform, normal } = drawsOf(1);
const draw = (length: number) => Float64Array.from({ length }, normal);
const dot = (a: ArrayLike<number>, b: ArrayLike<number>) =>
	Array.from(a).reduce((sum, value, i) => sum + value * b[i]!, 0);

function expectClose(actual: ArrayLike<number>, expected: ArrayLike<number>): void {
	expect(actual.length).toBe(expected.length);
	const errors = Array.from(expected, (value, i) => Math.abs(actual[i]! - value) / (1 + Math.abs(value)));
	expect(Math.max(0, ...errors)).toBeLessThan(1e-9);
}

/** With 300 levels, the category lies in two blocks of the whitening. */
function describeColumns(levels: number) {
	return [
		{ name: "clinic", kind: "number", bounds: [0, 1000], missing: 0, codes: true },
		{ name: "ward", kind: "category", values: Array.from({ length: levels }, (_, i) => `w${i}`) },
		{ name: "smokes", kind: "yes-no", missing: "no" },
		{ name: "whole", kind: "number", bounds: [-90, 90] },
		...numbers(5, [-90, 90], { missing: 0 }),
	];
}

function drawState(terms: Terms): AdditiveState {
	const { count, outputs, curves, columnStarts } = terms;
	const whitening = new Float64Array(terms.matrixLength);
	for (const { size, matrixAt } of terms.blocks)
		for (let i = 0; i < size; i++) whitening.set(draw(size - i), matrixAt + i * size + i);

	const codes: Axis = {
		kind: "buckets",
		firstBit: terms.codeColumns[0]!.firstBit,
		buckets: [1, 4, 5].map((code) => bucketOfNumber(code)!),
	};
	const { input } = terms.direct.find(({ isOneHot }) => isOneHot)!;
	const wards: Axis = { kind: "inputs", inputs: [input + 2, input] };
	const [one, other] = [1, 2].map((curve): Axis => ({ kind: "knots", curve, knots: [-0.02, 0, 0.01, 0.03] }));
	const kept = [[codes], [wards, codes], [one!, wards], [codes, other!], [one!, other!]].map((axes) => {
		const group = newGroup(axes, outputs, 1);
		return { ...group, weights: draw(group.weights.length) };
	});

	const score = columnStarts.length - 1;
	const pair = (first: number, second: number) => ({ first, second, scale: 0.5 + uniform() });
	// The first curve's quantiles coincide.
	const quantiles = curves.flatMap((_, i) => [...draw(7).sort()].map((value) => (i === 0 ? 0 : value / 50)));
	return {
		...initialAdditiveState(terms),
		quantiles: Float64Array.from(quantiles),
		means: draw(count),
		whitening,
		bias: 0.7,
		factors: { ofColumns: draw(count), ofScore: draw(count) },
		pairs: [pair(1, 4), pair(score, score), pair(0, 1)],
		candidates: [pair(2, 3), pair(4, 8)],
		cells: { tested: [], kept },
	};
}

function findPosition({ curves }: Terms, axis: Axis, { features }: Row): number {
	if (axis.kind === "knots") {
		const { input, hasFlag } = curves[axis.curve]!;
		if (hasFlag && features[input + 1] === 1) return 0;
		const ramps = axis.knots
			.slice(1)
			.map((to, k) => (features[input]! - axis.knots[k]!) / (to - axis.knots[k]!));
		return ramps.reduce((sum, ramp) => sum + Math.min(1, Math.max(0, ramp)), 0);
	}
	const level =
		axis.kind === "inputs"
			? axis.inputs.findIndex((input) => features[input] === 1)
			: axis.buckets.indexOf(bucketOfBits(features, axis.firstBit) ?? 2 ** BUCKET_BITS);
	return level < 0 ? levelCount(axis) - 1 : level;
}

/** Every cell has a part, which is 0 unless the row lies within one level of it on both axes. */
function sumCells(terms: Terms, { axes, weights }: Group, row: Row, output: number): number {
	const [down, across = [1]] = axes.map((axis) =>
		Array.from({ length: levelCount(axis) }, (_, level) =>
			Math.max(0, 1 - Math.abs(findPosition(terms, axis, row) - level)),
		),
	);
	const parts = down!.flatMap((a) => across.map((b) => (Math.min(a, b) + Math.max(0, a + b - 1)) / 2));
	return parts.reduce((sum, part, cell) => sum + part * weights[cell * terms.outputs + output]!, 0);
}

function scorePlainly(terms: Terms, state: AdditiveState, weights: Float64Array, row: Row) {
	const values = new Float64Array(terms.count);
	writeTerms(terms, shapesOf(terms, state.quantiles), state.means, row, values);
	const centered = values.map((value, i) => value - state.means[i]!);
	const interact = (pair: Pair) => {
		const [a, b] = [pair.first, pair.second].map((one) =>
			dot(centered, factorWeights(terms, state.factors, one)),
		);
		return pairLine(pair).factor * (Math.abs(a! + b!) - Math.abs(a! - b!)) + pairLine(pair).shift;
	};

	const coordinates = new Float64Array(coordinateCount(terms));
	for (const { first, size, matrixAt } of terms.blocks)
		for (let i = 0; i < size; i++)
			for (let j = 0; j < size; j++)
				coordinates[first + j]! += centered[first + i]! * state.whitening[matrixAt + i * size + j]!;
	coordinates.set(state.pairs.map(interact), terms.count);
	coordinates[coordinates.length - 1] = state.bias;

	const scores = Array.from({ length: terms.outputs }, (_, k) => {
		const own = weights.filter((_, at) => at % terms.outputs === k);
		return state.cells!.kept.reduce(
			(sum, group) => sum + sumCells(terms, group, row, k),
			dot(coordinates, own),
		);
	});
	return { coordinates, candidates: state.candidates.map(interact), scores };
}

describe.each([
	[3, { kind: "number", bounds: [0, 1] }],
	[3, { kind: "class", classes: ["a", "b"] }],
	[300, { kind: "class", classes: [..."abcdefghi"] }],
])("with %i levels and the label %j", (levels, label) => {
	const job = jobOf(
		describeColumns(levels),
		{ column: "y", ...label },
		{ model: { kind: "additive", cells: 512 } },
	);
	const { terms } = job;
	const state = drawState(terms);
	const weights = draw(coordinateCount(terms) * terms.outputs);
	const orMissing = (code: number) => (uniform() < 0.15 ? Number.NaN : code);
	const drawNumber = () => [0, normal(), 3 * normal(), 60 * normal()][Math.floor(4 * uniform())]!;
	const batch = batchOf(
		job,
		Array.from({ length: 60 }, () => [
			...[7, levels, 2].map((count) => orMissing(Math.floor(count * uniform()))),
			drawNumber(),
			...Array.from({ length: 5 }, () => orMissing(drawNumber())),
			Math.round(uniform()),
		]),
	);
	const blank = { features: new Float32Array(terms.inputs), label: 0 };
	const rows = [...Array.from({ length: batch.rows }, (_, row) => rowAt(batch, row)), blank];

	it("the scores and a gradient's inputs are those of the definition", () => {
		const scorers = ([undefined, "coordinates", "candidates"] as const).map(
			(kind) => [kind, scorerOf(terms, state, weights, kind)] as const,
		);
		for (const row of rows) {
			const expected = scorePlainly(terms, state, weights, row);
			for (const [kind, { score, scores, inputs, squares }] of scorers) {
				score(row);
				expectClose(scores, expected.scores);
				expectClose(inputs, kind ? expected[kind] : []);
				expectClose(squares, [dot(inputs, inputs)]);
			}
		}
	});

	it("a row that is not finite leaves nothing behind", () => {
		const { score, scores, inputs } = scorerOf(terms, state, weights, "coordinates");
		score(rows[0]!);
		const before = [...scores, ...inputs];
		score({ features: new Float32Array(terms.inputs).fill(Number.NaN), label: 0 });
		score(rows[0]!);
		expect([...scores, ...inputs]).toEqual(before);
	});
});

it.each([0, 1, 8, 13])("a gradient of %i inputs is their outer product with the residuals", (length) => {
	for (const outputs of [1, 2, 3, 8, 9]) {
		const [inputs, residuals, into] = [draw(length), draw(outputs), new Float64Array(length * outputs + 2)];
		createGradientWriter(length, outputs)(inputs, residuals, 0.5, into);
		const products = [...inputs].flatMap((input) => [...residuals].map((residual) => 0.5 * residual * input));
		expect([...into]).toEqual([...products, 0, 0]);
	}
});

it.each([1, 2, 7, 8, 301])("the square of %i terms is the upper triangle of each block", (count) => {
	const blocks = blocksOf(count);
	const [u, into] = [draw(count), new Float64Array(blocks.packedLength)];
	createSquareWriter(blocks)(u, into);
	const expected = blocks.blocks.flatMap(({ first, size }) => {
		const own = [...u.subarray(first, first + size)];
		return own.flatMap((a, i) => own.slice(i).map((b, j) => (j === 0 ? a * b : Math.SQRT2 * a * b)));
	});
	expect(into.findIndex((value, at) => value !== expected[at])).toBe(-1);
	expect(expected).toHaveLength(into.length);
});
