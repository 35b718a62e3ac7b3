/** Trainings that fail while they run, and succeed after each change that the message offers. */
import { describe, expect, it } from "vitest";
import { float32ToBytes } from "#src/learning/littleEndian.ts";
import { initialParameters, multilayerPerceptron } from "#src/learning/model.ts";
import { createTrainer } from "#src/learning/trainer.ts";
import { startingModelOf, trainableModel } from "#src/techniques/training/job/startingModel.ts";
import { AttachedTrainer } from "#src/techniques/training/local/attachedTrainer.ts";
import { requireAnswers } from "#src/techniques/training/local/divergedModel.ts";
import { roundsAPass, shuffleRows, streamedWork } from "#src/techniques/training/local/streamedRound.ts";
import { requireEncodable } from "#src/techniques/training/ownLoop/weightedUpdate.ts";
import { withBufferSection } from "#src/techniques/training/plan/bufferSection.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import { putBuffers } from "#src/techniques/training/release/bufferMeans.ts";
import { type Draft, findRefusal, followRemedies, readNumber } from "../../catalog/remedyCases.ts";
import { digitsJob, type Overrides, TestFederation, WHO } from "./federation.ts";
import { questioning, withTrainer } from "./local/digitsProcess.ts";

const EXACT = { mechanism: "none" };
const PRIVATE = { mechanism: "distributed_gaussian", epsilon: 8, samplingRate: 0.5 };
const AT_SITE = { ...PRIVATE, mechanism: "site_gaussian" };
const DEEP = { kind: "multilayer_perceptron", hidden: new Array(8).fill(8), activation: "relu" };

async function train(draft: Draft): Promise<void> {
	const spec = digitsJob(draft as Overrides);
	const federation = await TestFederation.create(spec);
	const trainer = await createTrainer({ model: federation.plan.model });
	try {
		for (let round = 0; round < spec.training.rounds; round++) {
			await federation.round();
			await requireAnswers(trainer, federation.state.parameters, spec);
		}
	} finally {
		await Promise.all([federation.dispose(), trainer.dispose()]);
	}
}

describe("remedies for a round that fails", { tags: "slow" }, () =>
	followRemedies(
		{ training: { rounds: 1 }, privacy: PRIVATE },
		[
			{
				name: "an expected batch that one participant exceeds",
				mistake: { "training.expectedBatch": 20 },
				says: "Submit the job with a larger value.",
				remedies: [{ "training.expectedBatch": 700 }],
			},
			{
				name: "a local batch that a participant exceeds",
				mistake: { privacy: AT_SITE, "training.algorithm": "fedavg", "training.localBatch": 8 },
				says: "(or localBatch, with local steps)",
				remedies: [{ "training.localBatch": 200 }],
			},
			{
				name: "a deep network that diverges",
				mistake: { model: DEEP, "training.serverLearningRate": 1000, "privacy.clippingNorm": 1e5 },
				says: "with a lower learning rate or clipping norm.",
				remedies: [{ "training.serverLearningRate": 0.001 }, { "privacy.clippingNorm": 0.1 }],
			},
			{
				name: "a starting model in a run without one",
				mistake: { model: { kind: "softmax_regression", start: "ab".repeat(32) } },
				says: "Remove model.start.",
				remedies: [{ "model.start": undefined }],
			},
		],
		train,
	),
);

/** Sizes the buffers of a participant that streams a million records. */
function planStream({ memoryMiB, ...keys }: Draft): void {
	const spec = digitsJob(keys as Overrides);
	const facts = { features: 64, trainingRows: 1e6, rounds: 10, memoryMiB: memoryMiB as number };
	const work = streamedWork(spec);
	if (typeof work === "string") throw new Error(work);
	if (work.kind === "epochs") shuffleRows(spec.training, facts);
	else roundsAPass(work, facts);
}

const EPOCHS = { privacy: EXACT, robustness: { mode: "none" } };

describe("remedies for streamed records", { tags: "slow" }, () =>
	followRemedies(
		{ memoryMiB: 64, privacy: PRIVATE },
		[
			{
				name: "a sample that exceeds the memory",
				mistake: {},
				says: "or use a lower samplingRate.",
				remedies: [
					(message) => ({ memoryMiB: readNumber(message, /Raise it to (\d+)/) }),
					{ "privacy.samplingRate": 0.05 },
				],
			},
			{
				name: "a sample of persons that exceeds the memory",
				mistake: { privacy: { ...PRIVATE, samplingRate: 0.02, unit: "person", rowsPerPerson: 16 } },
				says: "or use a lower samplingRate or rowsPerPerson.",
				remedies: [{ "privacy.rowsPerPerson": 1 }],
			},
			{
				name: "too many steps for fednova",
				mistake: { ...EPOCHS, training: { algorithm: "fednova" } },
				says: "Use fedavg or a larger localBatch.",
				remedies: [{ "training.algorithm": "fedavg" }, { "training.localBatch": 256 }],
			},
			{
				name: "a local batch that exceeds the memory",
				mistake: { ...EPOCHS, memoryMiB: 1, training: { algorithm: "fedavg", localBatch: 8192 } },
				says: "Raise it, or use a smaller localBatch.",
				remedies: [{ memoryMiB: 64 }, { "training.localBatch": 64 }],
			},
		],
		planStream,
	),
);

/** Returns the weight that a user's loop reaches for the loss (input x weight - 1)², in 20 steps from 0. */
function runOwnLoop({ input, learningRate }: Draft): number {
	const [x, rate] = [input as number, learningRate as number];
	let weight = 0;
	for (let step = 0; step < 20; step++) weight -= rate * 2 * x * (x * weight - 1);
	return weight;
}

describe("remedies for a loop that diverges", { tags: "slow" }, () => {
	const loop = { input: 100, learningRate: 0.01 };
	followRemedies(
		loop,
		[
			{
				name: "an update that is too large for the sum",
				mistake: {},
				says: "Lower the loop's learning rate",
				remedies: [{ learningRate: 1e-5 }],
			},
		],
		(draft) => requireEncodable(Float64Array.of(runOwnLoop(draft)), 100, WHO.participants),
	);
	followRemedies(
		loop,
		[
			{
				name: "a buffer that is too large for the sum",
				mistake: {},
				says: "Scale the inputs, or lower the learning rate.",
				remedies: [{ input: 1 }, { learningRate: 1e-5 }],
			},
		],
		(draft) => {
			const plan = withBufferSection(planTraining(digitsJob({ privacy: EXACT }), WHO), 1);
			const values = Float32Array.of(runOwnLoop(draft));
			putBuffers(plan, { values, cluster: 0, weight: 100 }, new Uint32Array(plan.length));
		},
	);
});

it("a starting model is read with the section that its import prints", { tags: "slow" }, async () => {
	const model = multilayerPerceptron(64, [5], 10, "tanh");
	const { choice, parameters } = trainableModel({
		model,
		parameters: initialParameters(model, new Uint8Array(32)),
	});
	const read = (section: object) =>
		startingModelOf(digitsJob({ model: section }))!.read(float32ToBytes(parameters));

	const message = await findRefusal(() => read({ kind: "softmax_regression", start: choice.start }));
	expect(message).toContain('`althing model import` prints the "model" section');
	expect(read(choice)).toEqual(parameters);
});

it("a trainer that gave no usable answer contributes when it is asked again", { tags: "slow" }, async () => {
	const spec = withTrainer(digitsJob());
	const plan = planTraining(spec, WHO);
	const records = { features: Float32Array.of(0, 1), labels: new Float32Array(2), rows: 2 };
	const trainer = new AttachedTrainer(spec, plan, records);
	const parameters = new Float32Array(plan.parameterCount);
	const sumWith = (value: number) => {
		const values = parameters.map(() => value);
		trainer.begin(questioning(async () => ({ facts: { within: 2 }, arrays: { values } })));
		return trainer.clippedGradientSum(parameters, records, { mode: "flat", norm: 1 });
	};

	expect(await findRefusal(() => sumWith(Number.NaN))).toContain("`althing trainer log digits`");
	expect((await sumWith(1 / 64)).sum[0]).toBe(1 / 64);
});
