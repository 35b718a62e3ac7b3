/** Regressions tell how far off they are in the label's own unit, however wide its public bounds are. */
import { describe, expect, it } from "vitest";
import { prepare } from "#src/data/schema.ts";
import { createTrainer } from "#src/learning/trainer.ts";
import { checkJobSpec, resolveJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { splitHeldOut } from "../../data/split/splitHeldOut.ts";
import { TestFederation } from "./federation.ts";

const WHO = { participants: 3, corruption: 0, minimumSurvivors: 2 };
const SITES = 3;
const ROWS = 200;
const none = { mechanism: "none" };
const noised = { mechanism: "distributed_gaussian", epsilon: 8, delta: 1e-6, samplingRate: 0.5 };

/** Most costs are some thousands, under public bounds of a million: nothing can be learned of them. */
function costs(scale: string, privacy: object) {
	const spec = resolveJobSpec(
		checkJobSpec({
			name: "cost",
			technique: "federated_learning",
			data: {
				set: "cost",
				description: {
					name: "cost",
					label: { kind: "number", column: "cost", bounds: [0, 1_000_000] },
					features: { scale, columns: { age: { kind: "number", bounds: [0, 110] } } },
				},
			},
			model: { kind: "linear_regression" },
			training:
				privacy === none
					? { algorithm: "fedavg", rounds: 20, localEpochs: 8, localLearningRate: 0.1, localBatch: 16 }
					: { rounds: 3, expectedBatch: 320 },
			privacy,
		}),
	);
	const data = Array.from({ length: SITES }, (_, site) => {
		const labels = Float32Array.from({ length: ROWS }, (__, row) => 1000 + ((7919 * (row + site)) % 9000));
		const features = Float32Array.from({ length: ROWS }, (__, row) => (31 * row) % 110);
		const records = { features, labels, rows: ROWS, columns: ["age"], labelNames: [] };
		return splitHeldOut(prepare(records, spec.data.description), new Uint8Array(32).fill(site), 0.2);
	});
	return { spec, data };
}

describe("the error of a regression", () => {
	it.each(["unit", "symmetric"])(
		"is told in the label's unit, with scale %s",
		{ tags: "slow" },
		async (scale) => {
			const { spec, data } = costs(scale, none);
			const sites = await TestFederation.create(spec, data, WHO);
			for (let round = 0; round < 12; round++) await sites.round();
			const { parameters } = sites.state;
			const { error, errorMargin, accuracy } = await sites.round();
			const trainer = await createTrainer({ model: sites.plan.model });
			let distance = 0;
			let count = 0;
			for (const { heldOut } of data) {
				const answers = await trainer.predict(parameters, heldOut.features);
				for (const [row, answer] of answers.entries()) distance += Math.abs(answer - heldOut.labels[row]!);
				count += heldOut.rows;
			}
			await trainer.dispose();
			await sites.dispose();
			const expected = (distance / count) * (scale === "unit" ? 1_000_000 : 500_000);
			expect(expected).toBeGreaterThan(1000);
			expect(Math.abs(error! / expected - 1)).toBeLessThan(0.02);
			expect({ errorMargin, accuracy }).toEqual({});
		},
	);

	it("comes with what noise leaves open", async () => {
		const { spec, data } = costs("symmetric", noised);
		const sites = await TestFederation.create(spec, data, WHO);
		const { error, errorMargin } = await sites.round();
		await sites.dispose();
		expect(error).toBeGreaterThanOrEqual(0);
		expect(errorMargin).toBeGreaterThan(1000);
		expect(errorMargin).toBeLessThan(1_000_000);
	});
});
