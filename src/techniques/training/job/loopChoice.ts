/** The job keys that a Flower app can have. */
import { reportsLosses } from "../../../jobs/keys/selectionChoice.ts";
import type { FlowerChoice } from "./flowerConfig.ts";
import type { JobSpec } from "./jobSchema.ts";

export const OWNS_ITS_LOOP =
	"a Flower app runs its own training loop, so it gets secure aggregation and no record-level privacy from the node";

/** Returns a job's Flower configuration, or undefined if it has another model. */
export function flowerOf({ model }: { readonly model: JobSpec["model"] }): FlowerChoice | undefined {
	return model.kind === "trainer" ? model.flower : undefined;
}

/** The keys of the node's own local steps, with the defaults that every signed job has. */
const LOCAL_STEPS = {
	localEpochs: 1,
	localLearningRate: 0.1,
	localLearningRateDecay: 1,
	localMomentum: 0,
	localBatch: 64,
} as const;

/** Returns the first key that a Flower app would not follow, and how to resolve it. */
export function flowerContradiction(spec: JobSpec): string | undefined {
	if (flowerOf(spec) === undefined) return undefined;
	const { training, privacy, aggregation } = spec;
	if (privacy.mechanism !== "none")
		return `${OWNS_ITS_LOOP}. Set privacy: {mechanism: none}, or train the model with althing_node.torch.train.`;

	const local = Object.entries(LOCAL_STEPS).find(
		([key, usual]) => training[key as keyof typeof LOCAL_STEPS] !== usual,
	);
	if (local !== undefined)
		return `training.${local[0]} has no effect on a Flower app. Remove it, and change the app's run configuration instead.`;

	const needs = [
		[["fedavg", "fedprox"].includes(training.algorithm), "training.algorithm fedavg or fedprox"],
		[!["append", "automatic"].includes(training.optimizer), "training.optimizer sgd, adam, yogi or adagrad"],
		[training.schedule === "synchronous", "training.schedule synchronous"],
		[training.records !== "all", "a job without training.records, because it splits its own records"],
		[spec.robustness?.mode === "none", "robustness: {mode: none}, because its updates are not clipped"],
		[spec.compression === undefined, "a job without compression"],
		[spec.personalization === undefined, "a job without personalization"],
		[!reportsLosses(spec.selection), "a selection that uses no losses"],
		[aggregation.cohortSize === undefined, "a job without aggregation.cohortSize"],
		[
			aggregation.updateNormBound === 10,
			"a job without aggregation.updateNormBound, because its updates are not clipped",
		],
	] as const;
	const unmet = needs.find(([isMet]) => !isMet);
	return unmet && `a Flower app needs ${unmet[1]}.`;
}
