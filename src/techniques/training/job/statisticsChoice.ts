/** Rules for the keys with which a trainer fits a statistical model: `training.records: all` and `optimizer: append`. */
import { reportsLosses } from "#src/jobs/keys/selectionChoice.ts";
import { robustnessOf } from "./defaultRobustness.ts";
import type { JobSpec } from "./jobSchema.ts";

/** Whether a job also uses the held-out records. It then evaluates nothing, and is charged to both parts of a budget. */
export function usesAllRecords({
	training,
}: {
	readonly training: { readonly records?: string | undefined };
}) {
	return training.records === "all";
}

/** Whether a job stores each round's sum instead of stepping against it (release/appendedSums.ts). */
export function appendsSums({ training }: Pick<JobSpec, "training">): boolean {
	return training.optimizer === "append";
}

/** Returns the first conflict between these keys and the others, and how to resolve it. */
export function statisticsContradiction(spec: JobSpec): string | undefined {
	const first = (key: string, needs: readonly Need[]) => {
		const unmet = needs.find(([isMet]) => !isMet);
		return unmet && `${key} needs ${unmet[1]}. Change that, or remove ${key}.`;
	};
	const common = commonNeeds(spec);
	return (
		(usesAllRecords(spec)
			? first("training.records: all", [...common, ...withoutEvaluation(spec)])
			: undefined) ??
		(appendsSums(spec) ? first("training.optimizer: append", [...common, ...plainSums(spec)]) : undefined)
	);
}

type Need = readonly [isMet: boolean, what: string];

function commonNeeds({ model, training, privacy, personalization }: JobSpec): Need[] {
	return [
		[model.kind === "trainer", "model.kind trainer"],
		[training.schedule === "synchronous", "training.schedule synchronous"],
		[personalization === undefined, "a job without personalization"],
		[!("correlation" in privacy) || privacy.correlation === "none", "privacy.correlation none"],
	];
}

function withoutEvaluation({ training, privacy, selection }: JobSpec): Need[] {
	const because = "because no records are held out to evaluate on";
	return [
		[training.finalEvaluationShare === undefined, `a job without training.finalEvaluationShare, ${because}`],
		[!reportsLosses(selection), `a selection that uses no losses, ${because}`],
		[
			!("noiseSchedule" in privacy) || privacy.noiseSchedule !== "adaptive",
			`a privacy.noiseSchedule other than adaptive, ${because}`,
		],
	];
}

function plainSums(spec: JobSpec): Need[] {
	const { model, training, privacy, compression } = spec;
	const isExact = privacy.mechanism === "none";
	return [
		[
			model.kind === "trainer" && model.layout.at(-1)?.[1].length === 2,
			"a trainer whose last tensor is a matrix",
		],
		[training.algorithm === "fedsgd", "training.algorithm fedsgd"],
		[compression === undefined, "a job without compression"],
		[isExact || privacy.unit !== "client", "privacy.unit record or person"],
		[isExact || privacy.clipping !== "adaptive", "a privacy.clipping other than adaptive"],
		[!isExact || robustnessOf(spec)?.mode === "none", "robustness.mode none in a job without noise"],
	];
}
