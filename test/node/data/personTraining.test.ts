/** Training with the person as the unit of privacy, from a file in memory and streamed. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { openLocation } from "#node/data/sources/openLocation.ts";
import { JobStream } from "#node/data/streaming/jobStream.ts";
import { streamNeeds } from "#node/data/streaming/needs.ts";
import { PersonEvaluation } from "#node/data/streaming/personEvaluation.ts";
import { batchOfExamples } from "#src/data/batches/exampleBatches.ts";
import type { Dataset } from "#src/data/dataset.ts";
import { personCount } from "#src/data/persons/drawRows.ts";
import { neededFor } from "#src/data/split/split.ts";
import { createTrainer, type EngineTrainer } from "#src/learning/trainer.ts";
import type { CorrelationHistory } from "#src/privacy/correlatedNoise/encoder.ts";
import { setRecorder } from "#src/privacy/mechanisms/recording.ts";
import type { ResolvedJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { LocalTrainer } from "#src/techniques/training/local/contribution.ts";
import { roundPasses } from "#src/techniques/training/plan/opaque.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import { initialState } from "#src/techniques/training/release/globalState.ts";
import { emptySite, TestFederation, WHO } from "../../src/techniques/training/federation.ts";
import { PER_PERSON, VISITS, visitLines, visitsJob } from "../../src/techniques/training/visits.ts";
import { partsOf, SETTINGS, surveyed, unread } from "./reading.ts";

const splitKey = new Uint8Array(32).fill(9);
let folder: string;
let trainer: EngineTrainer;

async function table(name: string, lines: readonly string[]) {
	const path = join(folder, `${name}.csv`);
	writeFileSync(path, ["patient,x,y,ill", ...lines, ""].join("\n"));
	const survey = await surveyed(unread(path), VISITS, splitKey, "person");
	const { location, trainingRows, heldOutRows, persons } = survey;
	return {
		data: await partsOf(survey, VISITS, splitKey, "person"),
		job: {
			open: () => openLocation(location, VISITS, SETTINGS, neededFor("person")),
			records: {
				description: VISITS,
				splitKey,
				split: "person",
				trainingRows,
				heldOutRows,
				persons,
			} as const,
			batchMemoryMiB: 8,
			signal: new AbortController().signal,
		},
	};
}

type Table = Awaited<ReturnType<typeof table>>;

/** The base table, and two neighbors with a further person of 1,000 extreme rows: in the training and the test set. */
let base: Table;
let neighbors: { train?: Table; heldOut?: Table };

beforeAll(async () => {
	folder = mkdtempSync(join(tmpdir(), "althing-persons-"));
	trainer = await createTrainer({ model: planTraining(visitsJob({ samplingRate: 1 }), WHO).model });
	const lines = visitLines(60);
	base = await table("base", lines);
	neighbors = {};
	for (let id = 0; !(neighbors.train && neighbors.heldOut); id++) {
		const extreme = new Array<string>(500).fill(`extreme${id},1,1,no`);
		const one = await table(`with${id}`, [...extreme, ...lines, ...extreme]);
		neighbors[one.data.train.rows > base.data.train.rows ? "train" : "heldOut"] ??= one;
	}
});
afterAll(async () => {
	await trainer.dispose();
	rmSync(folder, { recursive: true });
});

/** Runs a job's rounds from one state, and returns each mechanism's input. The noise is left out. */
async function beforeNoise(spec: ResolvedJobSpec, { data, job }: Table, isStreamed: boolean) {
	const plan = planTraining(spec, WHO);
	const state = initialState(spec, plan, "job", new Uint8Array(32).fill(1));
	const stream = isStreamed ? new JobStream({ ...job, spec, plan }) : undefined;
	const site = new LocalTrainer({
		spec,
		plan,
		data: stream ? emptySite() : data,
		trainer,
		participationKey: splitKey,
	});
	const inputs = new Map<string, { sensitivity: number; values: number[] }>();
	setRecorder({
		mechanism: ({ name, sensitivity }, input, draw) => {
			inputs.set(name, { sensitivity, values: [...(inputs.get(name)?.values ?? []), ...Array.from(input)] });
			return draw();
		},
		sample: ({ rows }, _, personStarts) =>
			new Int32Array(personStarts ? personStarts.length - 1 : rows).map((_, i) => i),
	});
	try {
		let history: CorrelationHistory | undefined;
		for (let round = 0; round < spec.training.rounds; round++)
			({ history } = await site.contribute(round, state, { history }, await stream?.round(round, state)));
	} finally {
		setRecorder(undefined);
		await stream?.close();
	}
	return inputs;
}

/** The distance between a mechanism's inputs on neighbors, over its declared sensitivity. */
async function moved(spec: ResolvedJobSpec, part: "train" | "heldOut", name: string, isStreamed: boolean) {
	const without = (await beforeNoise(spec, base, isStreamed)).get(name)!;
	const { values } = (await beforeNoise(spec, neighbors[part]!, isStreamed)).get(name)!;
	return Math.hypot(...values.map((value, i) => value - without.values[i]!)) / without.sensitivity;
}

describe.each([
	["in memory", false],
	["streamed", true],
])("a person with 1,000 extreme rows, %s", { tags: ["slow"] }, (_, isStreamed) => {
	// Everybody else's rows are all drawn, so that the two runs differ in this person alone.
	const bounds = { rowsPerPerson: 16, clippingNorm: 0.1 };
	const everyone = { ...bounds, samplingRate: 1 };
	const training = { rounds: 1, expectedBatch: 64, localBatch: 64 };

	it.each([
		["flat clipping", "update", everyone, {}],
		["per-layer clipping", "update", { ...everyone, clipping: "per_layer" }, {}],
		["automatic clipping", "update", { ...everyone, clipping: "automatic" }, {}],
		["adaptive clipping", "update", { ...everyone, clipping: "adaptive" }, {}],
		["correlated noise", "update", { ...bounds, correlation: "banded", minimumSeparation: 3 }, { rounds: 3 }],
		["local noise", "local step", { ...everyone, mechanism: "site_gaussian" }, { algorithm: "fedavg" }],
	])("moves the update by at most the sensitivity under %s", async (__, name, privacy, more) => {
		const spec = visitsJob(privacy, { training: { ...training, ...more } });
		const ratio = await moved(spec, "train", name, isStreamed);
		expect(ratio).toBeLessThanOrEqual(1);
		expect(ratio).toBeGreaterThan(0.7);
	});

	it.each([
		["buffered rounds", { training: { schedule: "buffered", bufferSize: 4 } }],
		["secret sharing", { robustness: { mode: "secret_sharing", rule: "coordinate_median", attackers: 1 } }],
	])("moves a local step by at most the sensitivity with %s", async (__, keys) => {
		const local = { ...training, algorithm: "fedavg", ...("training" in keys && keys.training) };
		const spec = visitsJob({ ...everyone, mechanism: "site_gaussian" }, { ...keys, training: local });
		const ratio = await moved(spec, "train", "local step", isStreamed);
		expect(ratio).toBeLessThanOrEqual(1);
		expect(ratio).toBeGreaterThan(0.7);
	});

	it("moves the evaluation by at most its sensitivity", async () => {
		const ratio = await moved(visitsJob(everyone, { training }), "heldOut", "evaluation", isStreamed);
		expect(ratio).toBeLessThanOrEqual(1);
		expect(ratio).toBeGreaterThan(0.4);
	});
});

it.each([8, 0.005])(
	"a streamed evaluation with %f MiB equals the one in memory, twice",
	async (batchMemoryMiB) => {
		const { data, job } = neighbors.heldOut!;
		const parameters = Float32Array.of(2, -1, 0.5);
		const { lossSum, correct } = await trainer.evaluate(parameters, data.heldOut, 8);
		const evaluation = new PersonEvaluation({ ...job, batchMemoryMiB });
		for (let time = 0; time < 2; time++) {
			expect(await evaluation.evaluate(trainer, parameters, 8)).toEqual({
				lossSum: expect.closeTo(lossSum, 6),
				correct: expect.closeTo(correct, 9),
				examples: personCount(data.heldOut),
			});
		}
	},
);

it("refuses FedNova on a streamed dataset by its rows, or with noise whatever they are", () => {
	const refusal = (privacy: object, publicRows: number) => {
		const keys = {
			robustness: { mode: "none" },
			training: { algorithm: "fednova", expectedBatch: undefined },
		};
		const spec = visitsJob({}, { ...keys, privacy });
		const dataset = { ...base.job.records, name: "visits", trainingRows: 100, heldOutRows: 25, publicRows };
		return streamNeeds(dataset as never, SETTINGS).refusal(roundPasses(spec, planTraining(spec, WHO)))?.code;
	};
	expect(refusal({ mechanism: "none" }, 1000)).toBeUndefined();
	expect(refusal({ mechanism: "none" }, 1e8)).toBe("data.cannot_stream");
	expect(refusal({ ...PER_PERSON, unit: "client" }, 1000)).toBe("data.cannot_stream");
});

it("refuses records that are not grouped by person", () => {
	const spec = visitsJob({ samplingRate: 1 });
	const { personStarts: _, ...train } = base.data.train;
	const input = { spec, plan: planTraining(spec, WHO), data: { ...base.data, train }, trainer };
	expect(() => new LocalTrainer(input)).toThrow(expect.objectContaining({ code: "data.no_person" }));
});

it("trains and evaluates personal layers", { tags: ["slow"] }, async () => {
	const spec = visitsJob(
		{ mechanism: "site_gaussian", samplingRate: 1, sitesPerPerson: 2 },
		{
			model: { kind: "multilayer_perceptron", hidden: [4] },
			training: { rounds: 1, algorithm: "fedavg", localBatch: 64 },
			personalization: { method: "fedper" },
		},
	);
	const { data } = neighbors.heldOut!;
	const federation = await TestFederation.create(spec, [data]);
	await federation.contribution(0);
	const { parameters, evaluation } = federation.own(0);
	await federation.dispose();
	expect(parameters).toBeDefined();
	expect(evaluation!.personal.loss).toBeGreaterThan(0);
});

it("a federation learns at epsilon 4 per person", { tags: ["slow"] }, async () => {
	const { train, heldOut } = (await table("pooled", visitLines(1500))).data;
	const dealt = (part: Dataset, site: number) => {
		const persons = Int32Array.from({ length: personCount(part) }, (_, person) => person);
		return batchOfExamples(
			part,
			persons.filter((person) => person % 5 === site),
			12,
		);
	};
	const sites = [0, 1, 2, 3, 4].map((site) => ({ train: dealt(train, site), heldOut: dealt(heldOut, site) }));
	const training = { rounds: 20, expectedBatch: 360, serverLearningRate: 4, evaluateEveryRounds: 20 };
	const federation = await TestFederation.create(visitsJob({ samplingRate: 0.3 }, { training }), sites);
	for (let round = 0; round < training.rounds; round++) await federation.round();
	expect(await federation.accuracyOn(sites)).toBeGreaterThan(0.9);
	await federation.dispose();
});
