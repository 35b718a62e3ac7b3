/** Refuses the options that the schema reads only because stored jobs, which keep their hashes, may have them. */
import { AlthingError } from "#crypto/error.ts";
import type { JobSpec } from "./jobSchema.ts";
import { clipsExamples, MIN_CLIPPING_NORM } from "./privacyChoice.ts";

interface Removal {
	readonly key: string;
	readonly value: string;
	/** Says why, and what to write instead. */
	readonly remedy: string;
}

/**
 * Checks a job that is about to be submitted or accepted.
 * @param where names the job in errors
 * @throws AlthingError `job.invalid`
 */
export function refuseRemovedOptions(spec: JobSpec, where = "job"): void {
	const removal = findRemovedMode(spec) ?? findRemovedSetting(spec);
	if (removal === undefined) return;

	const { key, value, remedy } = removal;
	throw new AlthingError("job.invalid", `${where}: ${key} ${value} is no longer supported. ${remedy}`, {
		where,
		key,
	});
}

function findRemovedMode({ robustness, compression }: JobSpec): Removal | undefined {
	if (robustness?.mode === "bucketed")
		return {
			key: "robustness.mode",
			value: "bucketed",
			remedy: `It revealed the summed model updates of small groups of organizations. Use robustness: {mode: secret_sharing, rule: trimmed_mean, attackers: ${robustness.attackers}}. For a large model, use robustness: {mode: norm_bound}.`,
		};
	if (robustness?.mode === "strict")
		return {
			key: "robustness.mode",
			value: "strict",
			remedy:
				"It revealed how similar the organizations' model updates were to each other. Use robustness: {mode: reputation}. For a small model, use robustness: {mode: norm_bound}.",
		};
	if (compression?.sketch === undefined) return undefined;

	const { rows, columns } = compression.sketch;
	return {
		key: "compression.sketch",
		value: `of ${rows} x ${columns}`,
		remedy: `Use compression: {coordinates: random, count: ${rows * columns}, errorFeedback: true}, which sends the same number of values.`,
	};
}

function findRemovedSetting({ model, privacy }: JobSpec): Removal | undefined {
	if (privacy.mechanism === "none") return undefined;
	if (clipsExamples(privacy) && privacy.clippingNorm < MIN_CLIPPING_NORM)
		return {
			key: "privacy.clippingNorm",
			value: `below ${MIN_CLIPPING_NORM}`,
			remedy:
				"With so small a norm, rounding errors could give a record more influence than the stated epsilon allows. Use a larger norm. To keep the steps small, lower the learning rate.",
		};
	if (privacy.mechanism === "site_gaussian") return undefined;

	if (model.kind === "additive" && model.neutralGaps === false)
		return describeSwitch(
			"model.neutralGaps",
			"If a column was rarely missing in training, a missing value always gets the column's mean effect.",
		);
	if (privacy.tightNoise === false)
		return describeSwitch(
			"privacy.tightNoise",
			"Its only effect was to add more noise than the job's epsilon requires.",
		);
	if (privacy.fillVoidRounds === false && privacy.correlation === "tree")
		return describeSwitch(
			"privacy.fillVoidRounds",
			"A round that produces no result always counts as an update of zero.",
		);
	return undefined;
}

function describeSwitch(key: string, reason: string): Removal {
	return { key, value: "false", remedy: `${reason} Remove the key.` };
}
