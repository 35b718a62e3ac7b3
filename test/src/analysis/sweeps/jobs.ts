/** Small jobs, and sweeps whose scores come from a formula. */
import { type SimulatedJob, simulatedJob } from "#src/analysis/simulation/simulatedJob.ts";
import { epsilonOf, type Setting } from "#src/analysis/sweeps/setting.ts";
import { type Space, spaceOf } from "#src/analysis/sweeps/space.ts";
import type { Sweep, TrialRequest, TrialResult } from "#src/analysis/sweeps/sweep.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";

export const PRIVACY = { mechanism: "distributed_gaussian", epsilon: 8, delta: 1e-6, samplingRate: 0.5 };
export const DESCRIPTION = {
	name: "patients",
	label: { kind: "class", column: "outcome", classes: ["well", "ill"] },
	features: {
		scale: "symmetric",
		columns: {
			smokes: { kind: "yes-no" },
			age: { kind: "number", bounds: [18, 100] },
			lactate: { kind: "number", bounds: [0, 20], missing: 10 },
			ward: { kind: "category", values: ["heart", "lungs", "surgery"] },
		},
	},
};

export function jobWith(keys: object = {}): SimulatedJob {
	const job = {
		name: "small",
		technique: "federated_learning",
		data: { set: "patients", description: DESCRIPTION },
		model: { kind: "logistic_regression" },
		training: { rounds: 10, serverLearningRate: 2, expectedBatch: 400 },
		privacy: PRIVACY,
		...keys,
	};
	return simulatedJob(resolveSpecification(checkAnyJob(job)));
}

/**
 * @param truth a setting's mean accuracy; undefined where it is refused
 * @param spread of the uniform noise around it
 */
export function formulaSweep(
	given: Space,
	spread: number,
	truth: (setting: Setting) => number | undefined,
): Sweep {
	const job = jobWith();
	const random = seededRandomForTests(7);
	const known = new Map<string, TrialResult>();
	const resultOf = ({ setting, seed }: TrialRequest): TrialResult => {
		const [key, mean] = [JSON.stringify([setting, seed]), truth(setting)];
		if (mean === undefined) return { refusal: "no headroom" };
		const measures = { accuracy: mean + spread * (random() - 0.5) };
		if (!known.has(key)) known.set(key, { epsilon: epsilonOf(job, setting), diverged: false, measures });
		return known.get(key)!;
	};
	return { job, space: spaceOf(job, given), score: "accuracy", run: async (_, all) => all.map(resultOf) };
}
