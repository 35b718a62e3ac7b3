import { describe, expect, test } from "vitest";
import { takeRows } from "#src/learning/batch.ts";
import { type Clipping, equalLayerNorms } from "#src/learning/clipping.ts";
import { groupedChunkSize } from "#src/learning/engine/chunkSizes.ts";
import { createOnnxBackend } from "#src/learning/engine/onnxBackend.ts";
import { type Model, parameterCount, parameterLayout, parseModel } from "#src/learning/model.ts";
import type { Batch, Trainer } from "#src/learning/trainer.ts";
import { LAYER_MODELS, recordsFor } from "../layerModels.ts";
import { numericalGradient } from "../layerReference.ts";
import { randomParameters, relativeDistance } from "../reference.ts";
import { type ComparedBackend, createTrainerOn } from "./tfjsBackend.ts";

const PERCEPTRON = parseModel({
	inputs: 3,
	layers: [
		{ kind: "dense", units: 6 },
		{ kind: "activation", function: "tanh" },
		{ kind: "dense", units: 3, useBias: false },
	],
	task: "multiclass",
});

function personsFor(model: Model, counts: readonly number[]): Required<Batch> {
	const personStarts = new Uint32Array(counts.length + 1);
	for (const [person, count] of counts.entries()) personStarts[person + 1] = personStarts[person]! + count;
	return { ...recordsFor(model, personStarts.at(-1)!, 2), personStarts };
}

function rowsOf({ personStarts }: Required<Batch>): number[][] {
	return Array.from(personStarts.subarray(1), (end, person) =>
		Array.from({ length: end - personStarts[person]! }, (_, i) => personStarts[person]! + i),
	);
}

/** Each person's mean gradient, by central differences in double precision. */
function meanGradients(model: Model, parameters: Float32Array, batch: Required<Batch>): Float64Array[] {
	return rowsOf(batch).map((rows) => {
		const mean = new Float64Array(parameters.length);
		for (const row of rows)
			numericalGradient(model, parameters, batch, row).forEach((value, i) => {
				mean[i]! += value / rows.length;
			});
		return mean;
	});
}

function referenceSum(model: Model, means: readonly Float64Array[], clipping: Clipping) {
	const layout = parameterLayout(model);
	const layers = [...new Set(layout.map(({ layer }) => layer))];
	const sum = new Float64Array(parameterCount(model));
	let withinNorm = 0;
	for (const mean of means) {
		const normOf = (slots: typeof layout) =>
			Math.hypot(...slots.flatMap(({ offset, length }) => [...mean.subarray(offset, offset + length)]));
		let within = true;
		for (const { layer, offset, length } of layout) {
			const isByLayer = clipping.mode === "perLayer";
			const norm = normOf(isByLayer ? layout.filter((slot) => slot.layer === layer) : layout);
			const bound = isByLayer ? clipping.norms[layers.indexOf(layer)]! : clipping.norm;
			const factor = clipping.mode === "automatic" ? bound / (norm + 0.01) : Math.min(1, bound / norm);
			within &&= norm <= bound;
			for (let i = offset; i < offset + length; i++) sum[i]! += factor * mean[i]!;
		}
		withinNorm += Number(within);
	}
	return { sum, withinNorm };
}

async function using(model: Model, backend: ComparedBackend, use: (trainer: Trainer) => Promise<void>) {
	const trainer = await createTrainerOn(backend, model);
	try {
		await use(trainer);
	} finally {
		await trainer.dispose();
	}
}

/** Compares the engine with the reference, at a norm that clips some persons and not others. */
async function expectReference(model: Model, counts: number[], modes: Clipping["mode"][]): Promise<void> {
	const parameters = randomParameters(parameterCount(model), 1, 0.7);
	const batch = personsFor(model, counts);
	const means = meanGradients(model, parameters, batch);
	const norm = 1.01 * means.map((mean) => Math.hypot(...mean)).sort((a, b) => a - b)[1]!;
	for (const backend of ["onnx", "tfjs"] as const) {
		await using(model, backend, async (trainer) => {
			for (const mode of modes) {
				const clipping = mode === "perLayer" ? { mode, norms: equalLayerNorms(model, norm) } : { mode, norm };
				const { sum, withinNorm, examples } = await trainer.clippedGradientSum(parameters, batch, clipping);
				const expected = referenceSum(model, means, clipping);
				expect(relativeDistance(sum, expected.sum), `${backend}, ${mode}`).toBeLessThan(5e-4);
				expect([withinNorm, examples]).toEqual([expected.withinNorm, counts.length]);
			}
		});
	}
}

describe("a person's mean gradient is clipped once", { tags: ["slow"] }, () => {
	test.each(Object.entries(LAYER_MODELS))("%s", (_, model) => expectReference(model, [3, 4, 3], ["flat"]));

	test("filters that fill whole channel blocks", () => {
		const layers = [{ kind: "conv2d", filters: 16, kernelSize: [2, 2] }, { kind: "globalAveragePool" }];
		const model = parseModel({
			inputs: 25,
			inputShape: [5, 5, 1],
			layers: [...layers, { kind: "dense", units: 1 }],
			task: "binary",
		});
		return expectReference(model, [2, 2, 2], ["flat"]);
	});

	test("in every mode, with ghost norms, formed gradients, several chunks and a person beyond a chunk", () => {
		expect([groupedChunkSize(PERCEPTRON, 256), groupedChunkSize(PERCEPTRON, 512)]).toEqual([256, undefined]);
		const counts = [2, 1, 257, 33, 40, 2, 33, 1, 33, 35];
		return expectReference(PERCEPTRON, counts, ["flat", "perLayer", "automatic"]);
	});
});

test("a chunk has at most `chunkRows` rows, or one person", () => {
	expect([8, 256].map((rows) => groupedChunkSize(PERCEPTRON, rows, 128))).toEqual([128, 256]);
});

test.each([
	["dense, ghost norms", PERCEPTRON, 2],
	["dense, formed gradients", PERCEPTRON, 33],
	["convolution", LAYER_MODELS.groupNorm!, 3],
	["embedding", LAYER_MODELS["embedding before a recurrent layer"]!, 3],
])("a person's norm is bitwise independent of their place and of others: %s", async (_, model, rows) => {
	const parameters = randomParameters(parameterCount(model), 1, 0.7);
	const rowsPerExample = 2 ** Math.ceil(Math.log2(rows));
	const size = groupedChunkSize(model, rowsPerExample)!;
	const person = recordsFor(model, rows, 3);
	const backend = createOnnxBackend(model);
	const norms = new Set<number>();
	for (let place = 0; place < 4; place++) {
		const { features, labels } = recordsFor(model, size, 4 + place);
		const at = place * rowsPerExample;
		features
			.fill(0, at * model.inputs, (at + rowsPerExample) * model.inputs)
			.set(person.features, at * model.inputs);
		labels.set(person.labels, at);
		const weights = new Float32Array(size).fill(1 / rows).fill(0, at + rows, at + rowsPerExample);
		const rest = { clippingNorms: Float32Array.of(1), dropoutMasks: [], parameters };
		const { squaredNorms } = await backend.run("flat", {
			size,
			rowsPerExample,
			features,
			labels,
			weights,
			...rest,
		});
		norms.add(squaredNorms[place]!);
	}
	await backend.dispose();
	expect([...norms]).toEqual([expect.toSatisfy((norm: number) => norm > 1e-6)]);
});

test("an embedding's example has at most as many tokens as the clipping margin covers", () => {
	const model = parseModel({
		inputs: 256,
		layers: [
			{ kind: "embedding", vocabulary: 4, units: 1 },
			{ kind: "flatten" },
			{ kind: "dense", units: 1 },
		],
		task: "binary",
	});
	expect(groupedChunkSize(model, 4)).toBeDefined();
	expect(groupedChunkSize(model, 8)).toBeUndefined();
});

describe.each<ComparedBackend>(["onnx", "tfjs"])("on %s", (backend) => {
	const parameters = randomParameters(parameterCount(PERCEPTRON), 1, 0.7);
	const clipping = { mode: "flat", norm: 0.1 } as const;

	test.each([1, 3, 40, 300])("a non-finite row removes its person of %i rows, and nobody else", (rows) =>
		using(PERCEPTRON, backend, async (trainer) => {
			const batch = personsFor(PERCEPTRON, [rows, rows, rows]);
			batch.features[(2 * rows - 1) * PERCEPTRON.inputs] = Number.NaN;
			const [first, , last] = rowsOf(batch);
			const others = {
				...takeRows(batch, Uint32Array.of(...first!, ...last!)),
				personStarts: Uint32Array.of(0, rows, 2 * rows),
			};
			const { sum } = await trainer.clippedGradientSum(parameters, batch, clipping);
			const expected = await trainer.clippedGradientSum(parameters, others, clipping);
			expect(Math.hypot(...expected.sum)).toBeGreaterThan(0.01);
			expect(relativeDistance(sum, expected.sum)).toBeLessThan(1e-7);
		}),
	);

	test("huge gradients that almost cancel within a person do not escape clipping", () => {
		const model = parseModel({ inputs: 8, layers: [{ kind: "dense", units: 1 }], task: "regression" });
		return using(model, backend, async (trainer) => {
			const features = new Float32Array(16).fill(1e6);
			features[0] = 1e6 + 8;
			const batch = { features, labels: Float32Array.of(1, -1), rows: 2, personStarts: Uint32Array.of(0, 2) };
			const { sum } = await trainer.clippedGradientSum(new Float32Array(9), batch, clipping);
			expect(Math.hypot(...sum)).toBeLessThanOrEqual(clipping.norm);
		});
	});
});

test("an evaluation adds each person's means, and refuses persons that do not partition the rows", () =>
	using(PERCEPTRON, "onnx", async (trainer) => {
		const parameters = randomParameters(parameterCount(PERCEPTRON), 1, 0.7);
		const batch = personsFor(PERCEPTRON, [1, 600, 5]);
		let [lossSum, correct] = [0, 0];
		for (const rows of rowsOf(batch)) {
			const own = await trainer.evaluate(parameters, takeRows(batch, Uint32Array.from(rows)), 8);
			lossSum += own.lossSum / rows.length;
			correct += own.correct / rows.length;
		}
		expect(await trainer.evaluate(parameters, batch, 8)).toEqual({
			lossSum: expect.closeTo(lossSum, 6),
			correct: expect.closeTo(correct, 9),
			examples: 3,
		});
		for (const starts of [[0, 5], [1, 606], [0, 5, 5, 606], []]) {
			const evaluating = trainer.evaluate(
				parameters,
				{ ...batch, personStarts: Uint32Array.from(starts) },
				8,
			);
			await expect(evaluating).rejects.toMatchObject({ code: "learning.invalid_batch" });
		}
	}));
