import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { trainNetwork } from "#src/analysis/simulation/networks.ts";
import type { Dataset } from "#src/data/dataset.ts";
import { mapFeatures } from "#src/jobs/kernel/rowSums.ts";
import { initialParameters } from "#src/learning/model.ts";
import { createTrainer } from "#src/learning/trainer.ts";
import { afterAutomaticRound } from "#src/techniques/training/automatic/automaticRound.ts";
import {
	type AutomaticState,
	initialAutomaticState,
} from "#src/techniques/training/automatic/automaticState.ts";
import { columnsOfSchema } from "#src/techniques/training/automatic/columns.ts";
import { folded, standardization } from "#src/techniques/training/automatic/coordinates.ts";
import { STATISTICS_NORM } from "#src/techniques/training/automatic/measuring.ts";
import { deviationsOf, initialScaling, rescaled } from "#src/techniques/training/automatic/scaling.ts";
import { SCALING_ROUNDS } from "#src/techniques/training/job/automaticChoice.ts";
import { checkJobSpec, resolveJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { modelOf, planTraining } from "#src/techniques/training/plan/plan.ts";
import { decodeGlobalState, encodeGlobalState } from "#src/techniques/training/release/globalState.ts";
import { seededRandomForTests } from "#testnet/simulate/seededRandom.ts";
import { automaticSum, rowSum } from "../exactSums.ts";

const SEED = new Uint8Array(32);

function jobOf(inputs: number, kind: string, privacy: object) {
	const description = {
		name: "table",
		features: { scale: "symmetric", count: inputs, bounds: [-1, 1] },
		label: { column: "y", kind: "number", bounds: [-1, 1] },
	};
	const data = { set: "table", description };
	const spec = resolveJobSpec(
		checkJobSpec({ name: "job", technique: "federated_learning", data, model: { kind }, privacy }),
	);
	const [model, columns] = [modelOf(spec), columnsOfSchema(spec.data.description)];
	return {
		spec,
		model,
		columns,
		start: initialAutomaticState(model, columns, initialParameters(model, SEED)),
	};
}

/** Each row ends with its label. */
function datasetOf(rows: readonly (readonly number[])[]): Dataset {
	const features = Float32Array.from(rows.flatMap((row) => row.slice(0, -1)));
	return {
		features,
		labels: Float32Array.from(rows, (row) => row.at(-1)!),
		rows: rows.length,
		columns: rows[0]?.slice(1).map(String) ?? [],
		labelNames: [],
	};
}

/** A state with arbitrary coordinates, as corrupt sums could produce. */
function steered(
	{ start, columns }: ReturnType<typeof jobOf>,
	seed: number,
	measured: number,
): AutomaticState {
	const random = seededRandomForTests(seed);
	const any = () => 2 * random() - 1;
	const { scaling, whitening, weights } = start;
	const matrix = whitening.matrix.map(any);
	for (const { size, matrixAt } of columns.blocks)
		for (let i = 0; i < size; i++) matrix.fill(0, matrixAt + i * size, matrixAt + i * size + i);
	return {
		...start,
		measured,
		noise: 0.01,
		scaling: {
			...scaling,
			centers: scaling.centers.map(any),
			scales: scaling.scales.map(() => 10 ** (-3 * random())),
		},
		whitening: { ...whitening, matrix, offset: whitening.offset.map(any) },
		weights: weights.map(any),
	};
}

describe("the automatic optimizer", () => {
	it("bounds what a person adds to a sum, in every phase and state", async () => {
		const job = jobOf(3, "linear_regression", { epsilon: 1, clippingNorm: 0.5 });
		const trainer = await createTrainer({ model: job.model });
		const rows = fc.array(fc.array(fc.float(), { minLength: 4, maxLength: 4 }), {
			minLength: 1,
			maxLength: 2,
		});
		const longest = new Map<number, number>();
		const property = fc.property(rows, fc.nat(), fc.constantFrom(0, 10, 18), async (own, seed, measured) => {
			const batch = { ...datasetOf(own), personStarts: Uint32Array.of(0, own.length) };
			const norm = Math.hypot(
				...(await automaticSum(job, trainer, steered(job, seed, measured), batch, measured)),
			);
			longest.set(measured, Math.max(longest.get(measured) ?? 0, norm));
		});
		await fc.assert(property, { seed: 1, numRuns: 90 });
		await trainer.dispose();
		for (const measured of [0, 10, 18]) {
			expect(longest.get(measured)).toBeLessThanOrEqual(0.5);
			expect(longest.get(measured)).toBeGreaterThan(0.48);
		}
	});

	it.each([
		["linear_regression", 257],
		["multilayer_perceptron", 4],
	])("folds its coordinates into a %s of %d inputs", async (kind, inputs) => {
		const job = jobOf(inputs, kind, { epsilon: 1 });
		const { model, columns } = job;
		const state = steered(job, 2, 18);
		const batch = datasetOf([Array.from({ length: inputs + 1 }, (_, i) => Math.sin(i))]);
		const trainer = await createTrainer({ model });
		const [inside] = await trainer.predict(
			state.weights,
			mapFeatures(batch, inputs, standardization(columns, state).write),
		);
		const [outside] = await trainer.predict(folded(model, columns, state, state.weights), batch.features);
		await trainer.dispose();
		expect(columns.blocks).toHaveLength(inputs > 256 ? 2 : 1);
		expect(outside).toBeCloseTo(inside! * state.scaling.scales.at(-1)! + state.scaling.centers.at(-1)!, 3);
	});

	it.each([0, 1])("keeps a valid state through meaningless sums with noise %d", (sigma) => {
		const job = jobOf(3, "linear_regression", { epsilon: 1 });
		const random = seededRandomForTests(3);
		const parameters = new Float32Array(4);
		let state = {
			parameters,
			optimizer: { step: 0, velocity: parameters },
			automatic: job.start,
		} as Parameters<typeof afterAutomaticRound>[1];
		for (let round = 0; round < 22; round++) {
			const values = new Float64Array(10).map(() => 1e4 * (random() - 0.5));
			state = afterAutomaticRound(job, state, { values, sigma, survivors: 3 }, round);
			expect(decodeGlobalState(encodeGlobalState(state), 4)).toEqual(state);
		}
	});

	it("clips a regression at a smaller norm once its revealed loss is small", async () => {
		const job = jobOf(1, "linear_regression", { epsilon: 1, clippingNorm: 0.5 });
		const trainer = await createTrainer({ model: job.model });
		const automatic = { ...job.start, measured: 18, noise: 0.01, examples: 18, contributors: 18 };
		const parameters = new Float32Array(2);
		const stepOn = async (label: number, loss: number) => {
			const before = {
				parameters,
				optimizer: { step: 0, velocity: parameters },
				automatic: { ...automatic, loss },
			};
			const values = await automaticSum(job, trainer, before.automatic, datasetOf([[0, label]]), 0);
			const after = afterAutomaticRound(job, before, { values, sigma: 1e-3, survivors: 1 }, 18);
			return { loss: after.automatic.loss, biasGradient: values[1]! };
		};
		const [poor, good] = [await stepOn(0.01, 0.5), await stepOn(0.01, 0.125)];
		expect(good.biasGradient / poor.biasGradient).toBeCloseTo(16, 3);
		expect((await stepOn(1, 0.5)).loss).toBeCloseTo(0.85 * 0.5 + 0.15 * 1);
		expect((await stepOn(100, 0.5)).loss).toBeCloseTo(0.85 * 0.5 + 0.15 * 4);
		expect(good.loss).toBe(0.125);
		await trainer.dispose();
	});

	it("does not magnify a column that is almost always zero", () => {
		const { columns } = jobOf(2, "linear_regression", { epsilon: 1 });
		const random = seededRandomForTests(5);
		const batch = datasetOf(
			Array.from({ length: 1000 }, (_, row) => [row < 3 ? 0.5 : -1, random() / 100, random()]),
		);
		for (let run = 0; run < 20; run++) {
			let scaling = initialScaling(columns);
			for (let remaining = SCALING_ROUNDS - 1; remaining >= 0; remaining--) {
				const sum = rowSum(batch, 7, deviationsOf(columns, scaling)).subarray(1);
				const values = sum.map((value) => value / (STATISTICS_NORM * batch.rows) + 0.017 * (random() - 0.5));
				scaling = rescaled(columns, scaling, { values, noise: 0.005 }, remaining);
			}
			expect(scaling.scales[0]).toBeGreaterThan(0.01);
			expect(scaling.scales[1]).toBeLessThan(0.01);
		}
	});

	it.each([{ epsilon: 2 }, { mechanism: "none" }])(
		"fits tiny, correlated columns with %o",
		{ tags: ["slow"] },
		async (privacy) => {
			const { spec, model } = jobOf(3, "linear_regression", privacy);
			const random = seededRandomForTests(4);
			// The label follows the small difference of two columns that fill a thousandth of their bounds.
			const record = () => {
				const [shared, own] = [random(), random() - 0.5];
				return [0.5 + shared / 500, -0.9 + (shared + own / 3) / 500, -1, 0.2 + own / 100];
			};
			const drawn = (length: number) => datasetOf(Array.from({ length }, record));
			const sites = Array.from({ length: 3 }, () => ({ train: drawn(2000), heldOut: drawn(0) }));
			const plan = planTraining(spec, {
				participants: 3,
				corruption: 0,
				minimumSurvivors: 3,
				largestSize: 2500,
			});
			const trainer = await createTrainer({ model });
			const { state } = await trainNetwork({ spec, plan, trainer }, sites, SEED);
			const { lossSum, examples } = await trainer.evaluate(state.parameters, drawn(500), 1);
			await trainer.dispose();
			const labelVariance = 1e-4 / 12;
			expect(lossSum / examples / labelVariance).toBeLessThan(0.05);
		},
	);
});
