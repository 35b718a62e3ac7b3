import { expect, it, vi } from "vitest";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { asProposed } from "#src/catalog/techniques.ts";
import { collectParts } from "#src/data/collect.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { splitterOf } from "#src/data/split/split.ts";
import { QualityTally } from "#src/learning/measures/quality/qualityTally.ts";
import { softmaxRegression } from "#src/learning/model.ts";
import { createTrainer } from "#src/learning/trainer.ts";
import { VALUE_STEPS } from "#src/privacy/kernel/cells.ts";
import { exactTally } from "#src/techniques/evaluation/heldOutPass.ts";
import { networkEffects, scoresOf, whyUnexplained } from "#src/techniques/evaluation/networkEffects.ts";
import { qualityQuery } from "#src/techniques/evaluation/qualityQuery.ts";
import { termsOf } from "#src/techniques/training/additive/terms.ts";
import { MAX_CURVES } from "#src/techniques/training/job/additiveChoice.ts";
import type { ResolvedJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { INITIAL_LOCAL_STATE } from "#src/techniques/training/local/localState.ts";
import { roundPasses } from "#src/techniques/training/plan/opaque.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import { networkTally } from "#src/techniques/training/quality/networkTally.ts";
import { typicalInputs } from "#src/techniques/training/quality/typicalInputs.ts";
import {
	encodeGlobalState,
	type GlobalState,
	initialState,
} from "#src/techniques/training/release/globalState.ts";
import { cardSection } from "#src/techniques/trees/explanation/tables.ts";
import { VISITS, visitSource } from "../queries/visitsForTests.ts";
import { batchOf, drawsOf, fitted, jobOf, numbers } from "../training/additive/fitting.ts";

const WHO = { participants: 3, corruption: 0, minimumSurvivors: 3 };

it.each([
	{ mechanism: "none" },
	{
		mechanism: "distributed_gaussian",
		epsilon: 2,
		delta: 1e-6,
		unit: "person",
		sitesPerPerson: 1,
		samplingRate: 0.5,
	},
])("tallies a streamed test set as one in memory, per person, with $mechanism", async (privacy) => {
	const description: DatasetSchema = {
		...VISITS,
		label: { kind: "class", column: "group", classes: ["a", "b"] },
	};
	const training = { rounds: 1, expectedBatch: 50, optimizer: "sgd" };
	const job = {
		name: "visits",
		data: { set: "visits" },
		model: { kind: "logistic_regression" },
		training,
		privacy,
	};
	const spec = resolveSpecification(
		asProposed(checkAnyJob({ ...job, technique: "federated_learning" })),
		description,
	) as ResolvedJobSpec;
	const plan = planTraining(spec, WHO);
	const state = {
		...initialState(spec, plan, "ab", new Uint8Array(32)),
		parameters: Float32Array.of(4, 0, -2),
	};

	const persons = Array.from({ length: 200 }, (_, person) =>
		Array.from({ length: 1 + (person % 4) }, (_, row) => ({
			age: (7 * person + row) % 100,
			income: 0,
			group: person % 3 ? "a" : "b",
		})),
	);
	const source = visitSource(persons);
	const split = { kind: "person", key: new Uint8Array(32), heldOutFraction: 0.7 } as const;
	const { isHeldOut } = splitterOf(split, source, description);
	let heldOutRows = 0;
	for await (const chunk of source.chunks())
		for (let row = 0; row < chunk.rows; row++) heldOutRows += Number(isHeldOut(chunk, row));
	const records = { source, description, split, heldOutRows };
	const data = await collectParts({ ...records, trainingRows: persons.flat().length - heldOutRows });

	const trainer = await createTrainer({ model: plan.model });
	const inMemory = await networkTally({ spec, plan, data, trainer }, state, INITIAL_LOCAL_STATE);
	await trainer.dispose();
	const question = qualityQuery(roundPasses(spec, plan), encodeGlobalState(state), {
		paddedRows: 500,
	});
	const open = vi.spyOn(QualityTally.prototype, "openUnit");
	expect(await exactTally({ ...records, grouping: { memoryMiB: 16 } }, question)).toEqual(inMemory);
	// The second sum is the rehearsal, which must do the work of the real one.
	const countsPersons = privacy.mechanism !== "none";
	expect(open.mock.calls[1]![2]).toBe(countsPersons);
	open.mockRestore();
	const counted = inMemory.totals.subarray(0, 4).reduce((sum, count) => sum + count) / VALUE_STEPS;
	expect(counted).toBeCloseTo(countsPersons ? data.heldOut.personStarts!.length - 1 : heldOutRows, 2);
});

const HOUSES: DatasetSchema = {
	name: "houses",
	label: { kind: "number", column: "price", bounds: [0, 100] },
	features: {
		scale: "unit",
		columns: [
			{ kind: "number", name: "area", bounds: [0, 200] },
			{ kind: "category", name: "town", values: ["east", "west"] },
		],
	},
};

it("finds the effects of a linear model around the measured typical record", async () => {
	const typical = {
		values: Float32Array.of(0.25, 0.75, 0.25, 0),
		ranges: new Map([[0, [0, 0.5] as const]]),
		isMeasured: true,
	};
	const predict = async (features: Float32Array) =>
		Float64Array.from(
			{ length: features.length / 4 },
			(_, row) => 200 * features[4 * row]! + 8 * features[4 * row + 2]!,
		);
	const { explanation, captions } = (await networkEffects(HOUSES, typical, predict))!;
	const [area, town] = explanation.effects.map(({ scores }) => scores[0]!);
	expect(area![31]! - area![0]!).toBeCloseTo((100 * 31) / 32);
	expect(town!.slice(0, 2)).toEqual([-2, 6]);
	expect(cardSection(explanation, captions, false).join("\n")).toContain(
		"| area | 15.5 | -48.4: at 1.563 | +48.4: at 98.44 |",
	);
	// The model keeps rising beyond the probed half of the area's bounds.
	expect(cardSection(explanation, captions, false).join("\n")).toContain(
		"outside that range, the effect can be lower or higher",
	);
	// No record has another town, but a prediction can.
	expect(cardSection(explanation, captions, false)).toContain(
		"| town | 3 | -2: east | +6: west | -2: other or missing |",
	);
});

it.each([2, 3])(
	"keeps the effects of a model of %d classes whose probabilities round to 1",
	async (classes) => {
		const description: DatasetSchema = {
			...HOUSES,
			label: { kind: "class", column: "sold", classes: ["a", "b", "c"].slice(0, classes) },
		};
		const model = softmaxRegression(4, classes);
		// The last class has a bias of 40, and gains 3 in the west.
		const parameters = new Float32Array(5 * classes);
		parameters[3 * classes - 1] = 3;
		parameters[5 * classes - 1] = 40;
		const trainer = await createTrainer({ model });
		const score = async (features: Float32Array) =>
			scoresOf(model, description, await trainer.logits(parameters, features));
		const { explanation } = (await networkEffects(
			description,
			typicalInputs(description, {} as GlobalState),
			score,
		))!;
		await trainer.dispose();

		const [east, west] = explanation.effects[0]!.scores.at(-1)!;
		expect(west! - east!).toBeCloseTo(classes === 2 ? 3 : 2, 4);
	},
);

it("weighs a skewed column's effect by its quantiles", async () => {
	const typical = {
		values: Float32Array.of(0.05, 1, 0, 0),
		ranges: new Map([[0, [0.002, 0.802] as const]]),
		quantiles: new Map([[0, [0.002, 0.027, 0.052, 0.077, 0.802]]]),
		isMeasured: true,
	};
	// Only the quarter of the records above the last but one quantile gain anything.
	const score = async (features: Float32Array) =>
		Float64Array.from({ length: features.length / 4 }, (_, row) => (features[4 * row]! > 0.077 ? 8 : 0));
	const [area] = (await networkEffects(HOUSES, typical, score))!.explanation.effects;
	expect([area!.scores[0]![0], area!.importance]).toEqual([expect.closeTo(-2), expect.closeTo(3)]);
});

it("takes typical inputs from the schema if training measured none", () => {
	expect(typicalInputs(HOUSES, {} as GlobalState)).toEqual({
		values: Float32Array.of(0.5, 0.5, 0.5, 0),
		ranges: new Map([[0, [0, 1]]]),
		isMeasured: false,
	});
});

it("draws no effects for an image, or for a model that is too large to probe", () => {
	const dense = (units: number) =>
		({
			inputs: 4,
			task: "regression",
			layers: [units, units, 1].map((size) => ({ kind: "dense" as const, units: size, useBias: true })),
		}) as const;
	expect(whyUnexplained(dense(8), HOUSES)).toBeUndefined();
	expect(whyUnexplained({ ...dense(8), inputShape: [2, 2, 1] }, HOUSES)).toMatch(/image/);
	expect(whyUnexplained(dense(2 ** 14), HOUSES)).toMatch(/too many/);
});

it("takes an additive model's typical inputs from its quantiles, however loose the bounds", {
	tags: "slow",
}, () => {
	const columns = [...numbers(1, [0, 10_000]), { name: "town", kind: "category", values: ["east", "west"] }];
	const job = jobOf(columns, { column: "y", kind: "number", bounds: [0, 10_000] }, {}, "unit");
	const { normal } = drawsOf(3);
	const rows = Array.from({ length: 4000 }, (_, row) => [
		50 + 10 * normal(),
		Number(row % 4 === 0),
		200 + 20 * normal(),
	]);
	const { additive } = fitted(job, batchOf(job, rows));
	const { values, ranges, label } = typicalInputs(job.spec.data.description, { additive } as GlobalState);
	const [least, largest] = ranges.get(0)!;
	for (const [encoded, expected] of [
		[least, 33],
		[values[0]!, 50],
		[largest, 67],
		[label!, 200],
	] as const)
		expect(Math.abs(10_000 * encoded - expected)).toBeLessThan(6);
	expect(values[1]).toBeCloseTo(0.75, 1);
});

it("shows the flags of a wide additive model at 0 and 1", async () => {
	const { description } = jobOf(
		numbers(MAX_CURVES + 1, [0, 1]),
		{ column: "y", kind: "number", bounds: [0, 1] },
		{},
		"unit",
	).spec.data;
	const { direct, count, inputs } = termsOf(description);
	const additive = { means: new Float64Array(count).fill(0.1 * direct[0]!.factor), quantiles: [], label: {} };
	const typical = typicalInputs(description, { additive } as unknown as GlobalState);
	const score = async (features: Float32Array) =>
		Float64Array.from({ length: features.length / inputs }, (_, row) => 10 * features[inputs * row]!);

	const { explanation, captions } = (await networkEffects(description, typical, score))!;
	expect(cardSection(explanation, captions, false).join("\n")).toContain("| 1.8 | -1: at 0 | +9: at 1 |");
});
