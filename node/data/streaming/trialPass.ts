/** Runs trials within the thread of trialThread.ts, one at a time. */
import { withClusterColumns } from "../../../src/data/features/clusterColumns.ts";
import { digestOf } from "../../../src/techniques/study/trial/digest.ts";
import { TrialMemory } from "../../../src/techniques/study/trial/memory.ts";
import type { TrialOutcome } from "../../../src/techniques/study/trial/question.ts";
import { tryStudy } from "../../../src/techniques/study/trial/trial.ts";
import { isOnDisk, requireUnchanged } from "../sources/location.ts";
import { openLocation } from "../sources/openLocation.ts";
import { groupingOf } from "./cohortSet.ts";
import type { RegisteredStream, TrialTask } from "./streamTasks.ts";

const MAX_DATASETS = 2;

/** By dataset, the one that was tried longest ago first. */
const memories = new Map<string, TrialMemory>();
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

	const name = question.study.data.set;
	const memory = memories.get(name) ?? new TrialMemory();
	memories.delete(name);
	memories.set(name, memory);
	for (const old of [...memories.keys()].slice(0, -MAX_DATASETS)) memories.delete(old);

	const { location, description, settings } = set;
	const open = (signal: AbortSignal) =>
		openLocation(location, withClusterColumns(description), settings, { raw: false, signal });
	const edition = await confirmEdition(set);
	return tryStudy({ ...question, others }, open, { ...groupingOf(set), signal, memory, edition });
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
