/** Runs trials within the thread of trialThread.ts, one at a time. */

import { BoundedMap } from "#crypto/boundedMap.ts";
import { withClusterColumns } from "#src/data/features/clusterColumns.ts";
import { withModelColumns } from "#src/techniques/study/contract/predictions.ts";
import type { ResolvedStudyJob } from "#src/techniques/study/job/studyJob.ts";
import type { AppliedModel } from "#src/techniques/study/passes/question.ts";
import { digestOf } from "#src/techniques/study/trial/digest.ts";
import { TrialMemory } from "#src/techniques/study/trial/memory.ts";
import type { TrialOutcome, TrialQuestion } from "#src/techniques/study/trial/question.ts";
import { tryStudy } from "#src/techniques/study/trial/trial.ts";
import { isOnDisk, requireUnchanged } from "../sources/location.ts";
import { openLocation } from "../sources/openLocation.ts";
import { groupingOf } from "./cohortSet.ts";
import type { RegisteredStream, TrialTask } from "./streamTasks.ts";

const MAX_DATASETS = 2;

/** By dataset, the one that was tried longest ago first. */
const memories = new BoundedMap<string, TrialMemory>(MAX_DATASETS);
let studies: TrialTask["studies"] = new Map();

/** @throws AlthingError `study.trial_unfinished`, `data.*` */
export async function runTrial(
	{ set, question, studies: sent }: TrialTask,
	signal: AbortSignal,
): Promise<TrialOutcome> {
	studies = new Map([...sent].map(([digest, study]) => [digest, study ?? studies.get(digest)]));
	const others = question.others.map((other) =>
		"study" in other ? { ...other, study: studies.get(other.study)! } : other,
	);

	const { study, model } = question;
	if (model !== undefined && "analyses" in study)
		return tryWithModel(set, { ...question, study, others }, model, signal);

	const name = "analyses" in study ? study.data.set : study.dataset;
	const memory = memories.get(name) ?? new TrialMemory();
	memories.delete(name);
	memories.set(name, memory);

	const { location, description, settings } = set;
	const open = (signal: AbortSignal) =>
		openLocation(location, withClusterColumns(description), settings, { raw: false, signal });
	const edition = await confirmEdition(set);
	return tryStudy({ ...question, others }, open, { ...groupingOf(set), signal, memory, edition });
}

/** The model's outputs count as registered columns. What earlier trials measured lacks them, so it is not used. */
async function tryWithModel(
	set: RegisteredStream,
	question: TrialQuestion & { readonly study: ResolvedStudyJob },
	model: AppliedModel,
	signal: AbortSignal,
): Promise<TrialOutcome> {
	const widen = (study: ResolvedStudyJob) => ({
		...study,
		data: { ...study.data, description: withModelColumns(study.data.description, study.predictions) },
	});
	const others = question.others.map((other) =>
		"study" in other ? { ...other, study: widen(other.study) } : other,
	);
	const widened = { ...question, study: widen(question.study), others };
	const options = { ...groupingOf(set), signal, edition: await confirmEdition(set) };
	const { readWithModel } = await import("./modelColumns.ts");
	return readWithModel(set, model, (open) =>
		tryStudy(widened, (ended) => open(set.location, ended), options),
	);
}

/**
 * Identifies local files by their location, which has their digests. A database can change without notice.
 * @throws AlthingError `data.changed`
 */
async function confirmEdition({ location, description }: RegisteredStream): Promise<string | undefined> {
	if (location.kind === "file" || !isOnDisk(location)) return undefined;
	await requireUnchanged(location);
	return digestOf([location, description]);
}
