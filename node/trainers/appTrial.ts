/**
 * A trial round of a Flower app or a FLARE script, outside any job. The app trains once from its own first model. The
 * node checks the answer as a job would, and discards it. The process then restarts, so no job sees its state.
 */
import { AlthingError } from "../../crypto/error.ts";
import { namedMetricsOf } from "../../src/techniques/training/evaluation/namedMetrics.ts";
import { checkJobSpec, resolveJobSpec } from "../../src/techniques/training/job/jobSpec.ts";
import type { Ask, TrainerMessage } from "../../src/techniques/training/local/trainerMessage.ts";
import { badAnswer } from "../../src/techniques/training/local/uncappedAnswers.ts";
import { appLoop } from "../../src/techniques/training/ownLoop/localLoops.ts";
import type { TrialRound } from "../api/jobs/trialRound.ts";
import { type FlareApp, type FlowerApp, withStrategy } from "./apps.ts";

/** A weighted change times the number of participants must stay below this (loopRound.ts). */
const MAX_TOTAL = 2 ** 38;
/** A value that would overflow the sum of this many participants fails the trial. */
const ASSUMED_PARTICIPANTS = 100;
const TRIAL = "trial";

/**
 * @param model the job's `model` section for the process
 * @param parameters its first model
 * @throws AlthingError `trainer.bad_answer`, `learning.not_finite`, or as `ask`
 */
export async function runTrialRound(
	app: FlowerApp | FlareApp,
	model: object,
	parameters: Float32Array,
	ask: Ask,
): Promise<TrialRound> {
	const data = { set: TRIAL, description: { name: TRIAL, features: { heldBy: "trainer" } } };
	const written = {
		name: TRIAL,
		technique: "federated_learning",
		data,
		model,
		privacy: { mechanism: "none" },
	};
	const spec = resolveJobSpec(checkJobSpec(withStrategy(written, app)));
	const metrics = namedMetricsOf(spec.training);

	const startMs = performance.now();
	let answer: TrainerMessage | undefined;
	const loop = appLoop(spec, async ({ arrays, ...request }) => {
		answer = await ask({
			facts: { ...request, metrics, job: TRIAL, trial: true },
			arrays: { parameters, ...arrays },
		});
		return { weight: 0, metrics: new Map() };
	});
	await loop.train(0, parameters);
	const seconds = (performance.now() - startMs) / 1000;

	const { facts } = answer!;
	const weight = requireSummable(answer!, parameters.length);
	const reported = metrics.flatMap(({ name }) => (facts[`metric:${name}`] === undefined ? [] : name));
	const { contributionTimeoutMs } = spec.aggregation;
	return {
		seconds,
		weight,
		metrics: reported,
		...(contributionTimeoutMs !== undefined && { timeoutSeconds: contributionTimeoutMs / 1000 }),
		restarts: facts.restarts === true,
	};
}

/** Returns the answer's weight. */
function requireSummable({ facts: { weight }, arrays: { values } }: TrainerMessage, length: number): number {
	if (typeof weight !== "number" || !(weight >= 0))
		throw badAnswer("its weight must be a non-negative number");
	if (!(values instanceof Float32Array) || values.length !== length)
		throw badAnswer(`it has ${values?.length ?? "no"} values, but the model has ${length} parameters`);

	const largest = values.reduce((most, value) => Math.max(most, Math.abs(value)), 0);
	if (!Number.isFinite(largest))
		throw new AlthingError(
			"learning.not_finite",
			"The app's update has values that are not finite. Lower its learning rate, or check its records.",
		);
	if (weight * Math.max(1, largest) > MAX_TOTAL / ASSUMED_PARTICIPANTS)
		throw new AlthingError(
			"learning.not_finite",
			`The change in a parameter, multiplied by the app's aggregation weight, could overflow a sum over ${ASSUMED_PARTICIPANTS} participants. Lower the app's learning rate, or scale its records.`,
		);
	return weight;
}
