/** The models that `althing train` chooses, audited through their real rounds. A correct one fails with probability 1e-6. */
import { afterEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { attackSums } from "#src/analysis/privacyAudit/attacks.ts";
import { mislabelledCanaries } from "#src/analysis/privacyAudit/canaries.ts";
import { observeDiracCanaries } from "#src/analysis/privacyAudit/diracCanaries.ts";
import { auditTraining, claimOf, type TrainingRun } from "#src/analysis/privacyAudit/trainingAudit.ts";
import { runTrial } from "#src/analysis/privacyAudit/trialRounds.ts";
import { createTrainer } from "#src/learning/trainer.ts";
import { withDefaultCalibration } from "#src/techniques/training/job/automaticChoice.ts";
import { checkJobSpec, resolveJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import type { SharedNoise } from "#src/techniques/training/job/privacyChoice.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import { seededRandomForTests } from "#testnet/simulate/seededRandom.ts";

const kernel = vi.hoisted(() => ({ bound: 1 }));
vi.mock(import("#src/privacy/kernel/unitSums.ts"), async (original) => {
	const real = await original();
	const clippedSum: typeof real.clippedSum = (sum, ...rest) =>
		real.clippedSum({ ...sum, bound: kernel.bound }, ...rest);
	return { ...real, clippedSum };
});

afterEach(() => {
	kernel.bound = 1;
});

const ROWS = 60;
const ROUNDS = 50;
const PERSONS = { unit: "person", rowsPerPerson: 3 };
const CLASSES = { kind: "class", column: "y", classes: ["a", "b"] };
const NUMBER = { kind: "number", column: "y", bounds: [0, 1] };

interface Setting {
	readonly model?: object;
	readonly label?: object;
	readonly privacy?: object;
	readonly participants?: number;
	/** The noise that is added, as a share of the claimed noise. */
	readonly noise?: number;
}

async function prepare(setting: Setting): Promise<TrainingRun> {
	const {
		model = { kind: "additive", cells: 64 },
		label = CLASSES,
		privacy = {},
		participants = 1,
		noise = 1,
	} = setting;
	const features = { count: 2, bounds: [-1, 1], scale: "symmetric" };
	const job = checkJobSpec({
		data: { set: "two", description: { name: "two", label, features } },
		model,
		training: { optimizer: "automatic", rounds: ROUNDS, expectedBatch: 500, finalEvaluationShare: 1 },
		privacy: { epsilon: 2, samplingRate: 1, ...privacy },
	});
	const spec = resolveJobSpec(withDefaultCalibration(job));
	const who = { participants, corruption: 0, minimumSurvivors: participants };
	const sound = planTraining(spec, who);
	const plan = {
		...sound,
		noise: sound.noise.map((one) => ({ ...one, parameterSigma: noise * one.parameterSigma })),
	};
	const trainer = await createTrainer({ model: plan.model });
	onTestFinished(() => trainer.dispose());

	const random = seededRandomForTests(4);
	const train = {
		features: Float32Array.from({ length: 2 * ROWS }, () => 2 * random() - 1),
		labels: Float32Array.from({ length: ROWS }, (_, row) => row % 2),
		rows: ROWS,
		columns: ["x0", "x1"],
		labelNames: label === CLASSES ? CLASSES.classes : [],
		personStarts: Uint32Array.from({ length: ROWS / 2 + 1 }, (_, person) => 2 * person),
	};
	return { spec, who, plan, trainer, rounds: ROUNDS, data: { train, heldOut: train }, canaries: 300 };
}

const audit = (run: TrainingRun) => auditTraining(run, claimOf(run.spec, run.plan, run.rounds), 1e-6);

describe.each<[string, Setting]>([
	["an additive model", {}],
	["an additive model of sampled persons", { privacy: { ...PERSONS, samplingRate: 0.5 } }],
	["a regression with three parameters", { model: { kind: "logistic_regression" } }],
])("an audit of %s", { tags: "slow" }, (_, setting) => {
	it("passes the correct mechanism", async () => {
		expect(await audit(await prepare(setting))).toMatchObject({
			canaries: 300,
			violated: false,
			inconclusive: false,
		});
	});

	it("detects a kernel that does not clip", async () => {
		kernel.bound = 1e4;
		expect((await audit(await prepare(setting))).violated).toBe(true);
	});

	it.each([0, 0.1])("detects %d times the noise", async (noise) => {
		expect(await audit(await prepare({ ...setting, noise }))).toMatchObject({
			violated: true,
			inconclusive: false,
		});
	});
});

describe("a canary", { tags: "slow" }, () => {
	it.each<[string, Setting, number]>([
		["an additive model with tables", { model: { kind: "additive", cells: 512 } }, 1],
		["an additive regression", { label: NUMBER, privacy: { clippingNorm: 3 } }, 1],
		["a linear regression", { label: NUMBER, model: { kind: "linear_regression" } }, 1],
		["a classifier of persons", { model: { kind: "softmax_regression" }, privacy: PERSONS }, 1],
		["persons at two sites", { participants: 3, privacy: { ...PERSONS, sitesPerPerson: 2 } }, 2],
	])("moves only its own coordinate, in every round of %s", async (_, setting, holders) => {
		const run = await prepare({ ...setting, noise: 1e-4 });
		const included = Array.from({ length: 20 }, (_, i) => i % 3 === 0);
		await runTrial(run, run.data.train, async (now) => {
			const signals = await observeDiracCanaries(run, now, included, { holders, samplingRate: 1 });
			const errors = signals.map((signal, i) => Math.abs(signal - (included[i] ? holders : 0)));
			expect(Math.max(...errors), `round ${now.round}`).toBeLessThan(0.07);
		});
	});
});

it("an audit whose canaries do not reach the sum gives no verdict", { tags: "slow" }, async () => {
	kernel.bound = 1e-9;
	await expect(audit(await prepare({}))).rejects.toThrowError(/No canary reached the sum of round 1/);
});

it("an audit of a final additive model on few persons is inconclusive", { tags: "slow" }, async () => {
	const run = await prepare({ privacy: PERSONS });
	const canaries = mislabelledCanaries(run.data.train, 20);
	expect(await audit({ ...run, canaries, attacker: "model" })).toMatchObject({
		violated: false,
		inconclusive: true,
	});
});

it("a person's other sites count toward what an audit could have shown", { tags: "slow" }, async () => {
	const privacy = { ...PERSONS, sitesPerPerson: 3, samplingRate: 0.5 };
	const run = { ...(await prepare({ participants: 4, privacy })), rounds: 2 };
	const { sampledShare } = await attackSums(run, run.spec.privacy as SharedNoise, 10);
	expect(sampledShare).toBe(63 / 64);
});
