import { describe, expect, it } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import { withStrategy } from "#node/trainers/apps.ts";
import type { AppRequest } from "#src/techniques/training/local/appMessages.ts";
import { loopRing } from "#src/techniques/training/ownLoop/loopRound.ts";
import { flowerJob, runFlowerJob } from "./flowerSites.ts";

const TRAINING = { algorithm: "fedavg", rounds: 4, serverStep: { memory: 2 }, metrics: { loss: [0, 9] } };
const stepJob = (training: object = {}) => flowerJob({ training: { ...TRAINING, ...training } });
const WEIGHTS = [1, 3, 4];

/** Sites that train by (site, 0, -1), and whose server code takes twice the mean update. */
function answerWith(
	change: (site: number, model: Float32Array) => void = () => {},
	asked: AppRequest[] = [],
) {
	return (site: number, request: AppRequest, parameters: Float32Array) => {
		if (site === 0) asked.push(request);
		const reply = { weight: WEIGHTS[site]!, metrics: new Map([["loss", site]]) };
		if (request.kind === "train") return { ...reply, delta: Float32Array.of(site, 0, -1) };

		const model = parameters.map((value, i) => value + 2 * request.arrays!.update![i]! + 1e-30);
		change(site, model);
		const memory = Float32Array.of((request.arrays!.memory?.[0] ?? 0) - 1e-20, Number.POSITIVE_INFINITY);
		return { ...reply, model, memory };
	};
}

describe("a job whose app takes the server's step", () => {
	it("adopts the model and the memory to the bit", async () => {
		const asked: AppRequest[] = [];
		const { parameters, server } = await runFlowerJob(stepJob(), answerWith(undefined, asked));

		expect(parameters).toEqual(Float32Array.of(5.5, 2e-30, -4));
		expect(server!.memory).toEqual(Float32Array.of(-2e-20, Number.POSITIVE_INFINITY));
		const order = asked.map(({ kind, config, rounds }) => `${kind} ${config["server-round"]}/${rounds}`);
		expect(order).toEqual(["train 1/2", "step 1/2", "train 2/2", "step 2/2"]);
		expect(asked[2]!.log).toEqual([
			{ round: 0, weight: 8, means: [{ name: "loss", value: 11 / 8, weight: 8, isFromTraining: true }] },
			{ round: 1, weight: 0, means: [{ name: "loss", value: 11 / 8, weight: 8, isFromTraining: false }] },
		]);
	});

	it("accepts models that differ by rounding", async () => {
		const { parameters } = await runFlowerJob(
			stepJob(),
			answerWith((site, model) => model.set([model[0]! * (1 + site * 2e-7)])),
		);
		expect(parameters[0]).toBeCloseTo(5.5, 4);
	});

	it.for([0, 1, 2])("fails if one organization's parameter %i differs", async (place) => {
		const change = (site: number, model: Float32Array) =>
			model.set([model[place]! + (site === 2 ? 0.002 : 0)], place);
		await expect(runFlowerJob(stepJob(), answerWith(change))).rejects.toMatchObject({
			code: "training.models_differ",
		});
	});

	it("ends with the last agreed model once a strategy stops", async () => {
		const usual = answerWith();
		const { parameters, metrics } = await runFlowerJob(stepJob(), (site, request, model) =>
			site === 1 && request.log!.length === 2
				? { weight: 0, metrics: new Map(), stops: true }
				: usual(site, request, model),
		);
		expect(parameters).toEqual(Float32Array.of(2.75, 1e-30, -2));
		expect(metrics.at(-1)).toEqual({ stoppedEarly: 1 });
	});

	it("keeps the best model with the evaluation of its own step", async () => {
		const { best } = await runFlowerJob(stepJob({ keep: { best: true } }), answerWith());
		expect(best).toMatchObject({ rounds: 2, parameters: Float32Array.of(2.75, 1e-30, -2) });
	});

	it.for([0, 1])(
		"keeps a valid state or fails the job, whatever a member adds in round %i",
		async (round) => {
			const spec = stepJob();
			for (let place = 0; place < 2 * loopRing(spec, 3).length; place += 5) {
				const tamper = (at: number, sum: Uint32Array) => {
					if (at === round) sum[place]! += place % 4 < 2 ? 2 ** 31 : -3;
				};
				await runFlowerJob(spec, answerWith(), tamper).then(
					({ parameters }) => expect(parameters.every(Number.isFinite)).toBe(true),
					(error: unknown) => expect(error).toBeInstanceOf(AlthingError),
				);
			}
		},
	);

	it.for([{ rounds: 3 }, { momentum: 0.5 }, { optimizer: "adam" }, { patience: 2 }])("refuses %o", (keys) => {
		expect(() => stepJob(keys)).toThrow(Object.keys(keys)[0]);
	});

	it("counts the job file's rounds twice", () => {
		const written = { training: { rounds: 7, keep: { every: 3 } } };
		const { training } = withStrategy(written as never, { job: { training: TRAINING } });
		expect(training).toMatchObject({ rounds: 14, keep: { every: 6 } });
	});
});

describe("a Flower job whose step the node takes", () => {
	it("logs the last round", async () => {
		const reply = () => ({ weight: 2, metrics: new Map(), delta: Float32Array.of(1, 1, 1) });
		const { server } = await runFlowerJob(flowerJob(), reply);
		expect(server).toEqual({ log: [{ round: 1, weight: 6, means: [] }] });
	});
});
