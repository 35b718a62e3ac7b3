/** Spreads each pass of a folder's registration over its shards. */
import type { IdSampler } from "../../describing/repeatedIds.ts";
import type { Reread } from "../../overlap/overlap.ts";
import type { ExaminingPasses } from "../../sources/openLocation.ts";
import { grouped, shardTasks } from "../shards.ts";
import { answer, eachAnswer, type Mapper, sumOfAnswers } from "../slots.ts";
import type { StreamedSet, SurveyedSet } from "../streamTasks.ts";
import type { SurveyTotals } from "./surveyTotals.ts";

export function examiningPasses(set: StreamedSet, mapper: Mapper): ExaminingPasses {
	return {
		examine(location, listed, take) {
			let end = 0;
			const tasks = grouped(listed, mapper.executor).map((files) => {
				end += files.length;
				return { kind: "examine", set: { ...set, location }, files, first: end - files.length } as const;
			});
			return eachAnswer(mapper, tasks, "examined", ({ files }) => take(files));
		},
		gather: (location) => (request, take) => {
			const tasks = shardTasks({ kind: "formats", set: { ...set, location }, request }, mapper.executor);
			return eachAnswer(mapper, tasks, "evidence", ({ evidence }) => take(evidence));
		},
	};
}

export function validateShards(
	set: SurveyedSet,
	folderRows: number,
	totals: SurveyTotals,
	mapper: Mapper,
): Promise<void> {
	const tasks = shardTasks({ kind: "validate", set, folderRows }, mapper.executor);
	return eachAnswer(mapper, tasks, "validated", ({ part }) => totals.merge(part));
}

export function idSampler(set: StreamedSet, mapper: Mapper): IdSampler {
	return (places, take) => {
		const tasks = shardTasks({ kind: "identifiers", set, places }, mapper.executor);
		return eachAnswer(mapper, tasks, "identifiers", ({ samples }) => take(samples));
	};
}

/** @param set read on this thread, unless it is a folder */
export function rereading(set: StreamedSet, key: Uint8Array, mapper: Mapper): Reread {
	return async (lookups) => {
		const task = { kind: "lookUp", set, key, lookups } as const;
		if (set.location.kind === "folder") return sumOfAnswers(mapper, shardTasks(task, mapper.executor));
		// Imported here, because the daemon's main thread uses this file and must not load the engine.
		const { runRegistrationTask } = await import("./tasks.ts");
		return answer(await runRegistrationTask(task, mapper.signal), "sums").sums;
	};
}
