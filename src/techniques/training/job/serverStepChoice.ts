/** `training.serverStep`: the app's own server code takes the step from the mean to the next model (ownLoop/serverStep.ts). */
import { z } from "zod";

/** The state of an optimizer has a few values for each parameter. */
const MAX_MEMORY = 2 ** 28;

export const serverStepSchema = z
	.strictObject({
		memory: z
			.int()
			.min(0)
			.max(MAX_MEMORY)
			.describe("The number of float32 values that the server code keeps between its steps."),
	})
	.optional()
	.describe(
		"Set automatically for an app, such as a Flower app, whose server code computes its own model update or reacts to results. Each round of the app then takes two rounds of the job: one to aggregate the updates, and one to agree on the next model and evaluate it.",
	);

interface Training {
	readonly rounds: number;
	readonly optimizer: string;
	readonly serverLearningRate?: number | undefined;
	readonly momentum?: number | undefined;
	readonly patience?: number | undefined;
	readonly serverStep?: z.infer<typeof serverStepSchema>;
}

/** Returns the conflict between `training.serverStep` and a job's other keys, and how to resolve it. */
export function serverStepContradiction(training: Training, isForApp: boolean): string | undefined {
	const { serverStep, rounds, optimizer, serverLearningRate = 1, momentum = 0, patience } = training;
	if (serverStep === undefined) return undefined;
	if (!isForApp) return "training.serverStep needs a Flower app or a FLARE script. Remove it.";
	if (rounds % 2 !== 0) return "training.serverStep needs an even number of training.rounds.";
	if (optimizer !== "sgd" || serverLearningRate !== 1 || momentum !== 0)
		return "The app's server code updates the global model itself. Remove training.optimizer, training.serverLearningRate and training.momentum.";
	if (patience !== undefined)
		return "The app's server code updates the global model itself, and decides when to stop. Remove training.patience.";
	return undefined;
}
