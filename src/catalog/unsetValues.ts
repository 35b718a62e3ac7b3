/**
 * Two keys of a job have a default that also means "not set", because a signed job holds its defaults. Releases have fixed
 * those meanings, so a file that writes such a value gets a note. No other key may work this way.
 */
import { z } from "zod";
import { DEFAULT_PHASE_TIMEOUT_MS } from "../jobs/keys/commonKeys.ts";
import { readSpecification } from "../jobs/specification.ts";
import { USUAL_NORM_BOUND } from "../techniques/training/job/loopChoice.ts";

const section = z.record(z.string(), z.unknown()).catch({});
const writtenSchema = z.object({
	technique: z.unknown().optional(),
	aggregation: section,
	model: section,
	privacy: section,
	robustness: section,
	training: section,
});
type Written = z.infer<typeof writtenSchema>;

const UNSET_VALUES = [
	{
		key: "phaseTimeoutMs",
		value: DEFAULT_PHASE_TIMEOUT_MS,
		matters: mayWaitPatiently,
		meaning:
			"Since version 0.4.0, a phase of secure aggregation then waits one second per participant (at least 5 and at most 60 seconds), and does not count the time in which participants compute or transfer. For a fixed deadline, write another value, such as 5001.",
	},
	{
		key: "updateNormBound",
		value: USUAL_NORM_BOUND,
		matters: ({ model, privacy }: Written) => model.kind === "trainer" && privacy.mechanism === "none",
		meaning:
			"If the trainer's own loop runs as plain FedAvg, its updates are not clipped. To clip the updates of an `epoch=` loop, set another value, such as 9.99, and omit `model.loop`.",
	},
] as const;

/** The other protocols have fixed deadlines with any value. */
function mayWaitPatiently({ technique, training, robustness }: Written): boolean {
	return (
		!["differential_privacy", "local_training", "psi", "secure_mpc"].includes(String(technique)) &&
		training.schedule !== "gossip" &&
		robustness.mode !== "secret_sharing"
	);
}

function readWritten(text: string): Written {
	return readSpecification(text, "job", writtenSchema);
}

/**
 * Returns a note for each value in a job file that counts as a missing key.
 * @param text a job file that has passed its schema
 */
export function noteUnsetValues(text: string): string[] {
	const written = readWritten(text);
	return UNSET_VALUES.filter(
		({ key, value, matters }) => written.aggregation[key] === value && matters(written),
	).map(
		({ key, value, meaning }) =>
			`aggregation.${key}: ${value} is the same as leaving the key out. ${meaning}`,
	);
}

/** Returns a parsed job without those of these defaults that its file does not have, so that a node can tell them apart. */
export function omitUnwrittenDefaults(job: Record<string, unknown>, text: string): Record<string, unknown> {
	if (job.aggregation === undefined) return job;
	const written = readWritten(text).aggregation;
	const isUnwritten = (name: string) => UNSET_VALUES.some(({ key }) => key === name) && !(name in written);
	const kept = Object.entries(section.parse(job.aggregation)).filter(([name]) => !isUnwritten(name));
	return { ...job, aggregation: Object.fromEntries(kept) };
}
