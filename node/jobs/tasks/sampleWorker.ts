/** A thread that helps a training worker to sum a large sample (sampleHelpers.ts). */
import { type PartialSum, type SharedSample, sumChunks } from "#src/jobs/kernel/sharedSums.ts";
import { type AdditiveRecipe, additiveStatistic } from "#src/techniques/training/additive/additiveRound.ts";
import { serveTasks } from "../../workers/serveTasks.ts";

serveTasks<SharedSample, PartialSum>((sample) => {
	const { job, state, round } = sample.recipe as AdditiveRecipe;
	const result = sumChunks(sample, additiveStatistic(job, state, round));
	return { result, transfer: result.steps.map(({ buffer }) => buffer as ArrayBuffer) };
});
