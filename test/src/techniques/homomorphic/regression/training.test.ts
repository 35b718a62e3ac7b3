/** Both organizations of an encrypted regression on one thread, beside the same training in the clear. */
import { expect, it } from "vitest";
import { randomBytes } from "#crypto/primitives/random.ts";
import { disclosureOf } from "#src/catalog/techniques.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { type Part, read, say } from "#src/techniques/homomorphic/regression/messages.ts";
import { EncryptedParty } from "#src/techniques/homomorphic/regression/party.ts";
import { recordsOf } from "#src/techniques/homomorphic/regression/plan.ts";
import { resultOf } from "#src/techniques/homomorphic/regression/result.ts";
import {
	type EncryptedJob,
	encryptedJobSchema,
	trainedRecords,
} from "#src/techniques/homomorphic/regression/specification.ts";
import {
	encryptedWorkerTasks,
	type StageRecords,
} from "#src/techniques/homomorphic/regression/workerTasks.ts";
import type { Turn } from "#src/techniques/mpc/execution/host.ts";

const RECORDS = 250;
const TRUE_WEIGHTS = [2, -3, 1, 0.5, -2];
const digest = randomBytes(32);

function jobOf(kind: EncryptedJob["model"]["kind"], steps: number): EncryptedJob {
	return encryptedJobSchema.parse({
		name: "trial",
		technique: "homomorphic_encryption",
		data: { set: "trial", records: RECORDS },
		model: { kind },
		training: { steps, batch: 100, learningRate: 1, decay: 0.001 },
		privacy: { mechanism: "none" },
	});
}

/** Values from -1 to 1, the same in each run. */
const value = (i: number) => Math.sin(i * 12.9898) ** 3;
const rows = Array.from({ length: RECORDS }, (_, i) => TRUE_WEIGHTS.map((_, j) => value(i * 5 + j + 1)));
const scores = rows.map((row) => row.reduce((sum, x, j) => sum + x * (TRUE_WEIGHTS[j] as number), 0));

/** The submitter has two columns, the constant one and the labels; the other organization three. */
function recordsFor(spec: EncryptedJob, stage: number, isSubmitter: boolean): StageRecords {
	const columns = (row: number[]) => (isSubmitter ? [...row.slice(0, 2), 1] : row.slice(2));
	const label = (i: number) =>
		spec.model.kind === "logistic_regression" ? Number((scores[i] as number) > 0) : (scores[i] as number) / 8;
	const trained = Array.from(recordsOf(spec, stage));
	const heldOut = Array.from({ length: RECORDS - trainedRecords(spec) }, (_, i) => trainedRecords(spec) + i);
	const features = (of: number[]) => Float64Array.from(of.flatMap((i) => columns(rows[i] as number[])));
	return {
		digest,
		names: isSubmitter ? ["a", "b", "constant"] : ["c", "d", "e"],
		features: features(trained),
		heldOutFeatures: features(heldOut),
		trainedRecords: trainedRecords(spec),
		units: {},
		...(isSubmitter
			? { labels: Float64Array.from(trained, label), heldOutLabels: Float64Array.from(heldOut, label) }
			: {}),
	};
}

type Change = (message: Uint8Array, turn: number) => Uint8Array;

async function stageOf(
	parties: readonly EncryptedParty[],
	records: readonly StageRecords[],
	stage: number,
	kept: readonly (Uint8Array | undefined)[],
	change: Change = (message) => message,
): Promise<Uint8Array[]> {
	const session = randomBytes(32);
	for (const [place, party] of parties.entries()) await party.begin(stage, session, kept[place]);
	let turns: Turn[] = await Promise.all(parties.map((party, place) => party.share(records[place] as object)));
	for (let count = 0; turns[0]?.kind === "speak"; count++) {
		const [first, second] = turns as Extract<Turn, { kind: "speak" }>[];
		const received = [first?.messages[1] as Uint8Array, change(second?.messages[0] as Uint8Array, count)];
		turns = await Promise.all(parties.map((party) => party.hear(received)));
	}
	return turns.map((turn) => (turn as Extract<Turn, { kind: "computed" }>).state);
}

const partiesOf = (spec: EncryptedJob) =>
	[0, 1].map((party) => new EncryptedParty({ spec, parties: 2, participants: 2, party }));

/** The same steps over all columns at once; the sigmoid is the same polynomial. */
function trainedInTheClear(spec: EncryptedJob): number[] {
	const { kind } = spec.model;
	const { batch, learningRate = 1, decay = 0 } = spec.training;
	let weights = [0, 0, 0, 0, 0, 0];
	for (let step = 0; step < spec.training.steps; step++) {
		const sums = weights.map(() => 0);
		for (let i = 0; i < batch; i++) {
			const at = (step * batch + i) % trainedRecords(spec);
			const [a, b, ...others] = rows[at] as number[];
			const row = [a as number, b as number, 1, ...others];
			const score = row.reduce((sum, x, j) => sum + x * (weights[j] as number), 0);
			const predicted =
				kind === "logistic_regression" ? 0.5 + 0.15012 * score - 0.001593 * score ** 3 : score;
			const truth = scores[at] as number;
			const error = predicted - (kind === "logistic_regression" ? Number(truth > 0) : truth / 8);
			for (const [j, x] of row.entries()) sums[j] = (sums[j] as number) + x * error;
		}
		weights = weights.map((w, j) => w - learningRate * ((sums[j] as number) / batch + decay * w));
	}
	return weights;
}

it.each(["logistic_regression", "linear_regression"] as const)(
	"trains a %s as in the clear, from stage to stage",
	{ tags: "slow", timeout: 60_000 },
	async (kind) => {
		const spec = jobOf(kind, 12);
		const parties = partiesOf(spec);
		let kept: readonly (Uint8Array | undefined)[] = [undefined, undefined];
		for (const stage of [0, 1])
			kept = await stageOf(
				parties,
				[recordsFor(spec, stage, true), recordsFor(spec, stage, false)],
				stage,
				kept,
			);
		const [submitters, others] = kept as Uint8Array[];
		const shown = parties.map(
			(party, place) => party.disclose(1, kept[place] as Uint8Array)[0] as Uint8Array,
		);
		const result = resultOf(spec, parties[1]?.open(1, others, shown) as Uint8Array) as {
			readonly weights: readonly { readonly weight: number }[];
			readonly accuracy?: number;
			readonly rootMeanSquaredError?: number;
		};
		const expected = trainedInTheClear(spec);
		for (const [j, { weight }] of result.weights.entries())
			expect(weight).toBeCloseTo(expected[j] as number, 3);
		expect(result.weights.map(({ weight }) => weight)).toHaveLength(6);
		if (kind === "logistic_regression") {
			expect(result.accuracy).toBeGreaterThan(0.9);
			expect(result).toMatchObject({ heldOutRecords: 50, accuracyOfSubmittersColumns: expect.any(Number) });
		} else expect(result.rootMeanSquaredError).toBeLessThan(0.2);
		// Nothing of one organization's part is in what the other keeps.
		expect((read("part", others as Uint8Array) as Part).names).toEqual(["c", "d", "e"]);
		expect((read("part", submitters as Uint8Array) as Part).weights).toHaveLength(3);
		// The other one is shown how good the model of the submitter's columns alone is, and not that model.
		expect((read("part", shown[0] as Uint8Array) as Part).alone).toHaveLength(0);
	},
);

it.each([
	[9, null],
	[10, expect.any(Number)],
])("with %i held-out records reports the error %o", async (heldOutRecords, rootMeanSquaredError) => {
	const spec = {
		...jobOf("linear_regression", 1),
		evaluation: { heldOut: (heldOutRecords - 0.5) / RECORDS },
	};
	const parties = partiesOf(spec);
	const records = [true, false].map((isSubmitter) => recordsFor(spec, 0, isSubmitter));
	const kept = await stageOf(parties, records, 0, [undefined, undefined]);
	expect(resultOf(spec, parties[0]!.open(0, kept[0], kept))).toMatchObject({
		heldOutRecords,
		rootMeanSquaredError,
	});
	expect(read("part", kept[0]!).alone).toHaveLength(0);
	const stated = disclosureOf(spec).items.map(({ id }) => id);
	expect(stated.includes("held_out_quality")).toBe(rootMeanSquaredError !== null);
	expect(stated).toEqual(expect.arrayContaining(["submitter_gradients", "other_gradients", "intersection"]));
});

it("names no record in the error that the other organization receives", async () => {
	const description = datasetSchemaShape.parse({
		name: "trial",
		label: { kind: "none" },
		features: { scale: "symmetric", columns: { c: { kind: "number", bounds: [-1, 1] } } },
	});
	const errorWithGapAt = (gap: number) => {
		const features = new Float32Array(RECORDS).fill(Number.NaN, gap, gap + 1);
		const dataset = {
			features,
			labels: new Float32Array(RECORDS),
			rows: RECORDS,
			columns: ["c"],
			labelNames: [],
		};
		const job = {
			spec: jobOf("linear_regression", 1),
			description,
			records: { kind: "whole", dataset, digest },
		};
		return encryptedWorkerTasks.contribute(job as never, { stage: 0 }).then(
			() => undefined,
			({ code, message, facts }) => ({ code, message, facts }),
		);
	};
	expect(await errorWithGapAt(3)).toMatchObject({ code: "data.not_numeric", facts: { column: "c" } });
	expect(await errorWithGapAt(3)).toEqual(await errorWithGapAt(77));
});

it("ends where the records differ, and where a message was changed", {
	tags: "slow",
	timeout: 60_000,
}, async () => {
	const spec = jobOf("linear_regression", 1);
	const records = [recordsFor(spec, 0, true), recordsFor(spec, 0, false)];
	const run = (others: StageRecords, change?: Change) =>
		stageOf(partiesOf(spec), [records[0] as StageRecords, others], 0, [undefined, undefined], change);
	const own = records[1] as StageRecords;
	const ended = (code: string) => expect.objectContaining({ code });
	await expect(run({ ...own, digest: randomBytes(32) })).rejects.toThrow(ended("encryption.misaligned"));
	const small = { ...spec, training: { ...spec.training, batch: 3 } };
	const few = [true, false].map((isSubmitter) => recordsFor(small, 0, isSubmitter));
	await expect(stageOf(partiesOf(small), few, 0, [undefined, undefined])).rejects.toThrow(
		ended("encryption.small_batch"),
	);
	for (const turn of [0, 1, 2, 3]) {
		const cut: Change = (message, count) => (count === turn ? message.subarray(1) : message);
		await expect(run(own, cut)).rejects.toThrow(ended("encryption.malformed"));
	}
	const foreign: Change = (message, count) =>
		count === 1 ? say("vectors", { vectors: [randomBytes(5000)] }) : message;
	await expect(run(own, foreign)).rejects.toThrow(ended("encryption.malformed"));
});
