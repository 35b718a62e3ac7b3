/** The map step of every pass over a folder. It keeps no state, so any thread or process may run it, and run it again. */
import { streamedSums } from "../../../src/techniques/queries/streamedSums.ts";
import { openLocation } from "../sources/openLocation.ts";
import { groupingOf, heldOutOf, reading, readingWithSplit, recordsOf, withCohortSizes } from "./cohortSet.ts";
import type { MapTask, StreamResult } from "./streamTasks.ts";
import { partsOf } from "./studyPasses.ts";

/**
 * Tasks and results survive a structured clone, as by `v8.serialize`. Both are secret: tasks hold keys and seeds, and
 * results hold records or sums without noise. Modules are imported lazily, so that a task loads only what it needs.
 * @throws AlthingError `data.*`, `query.*`, `learning.*`
 */
export async function runMapTask(task: MapTask, signal: AbortSignal): Promise<StreamResult> {
	switch (task.kind) {
		case "sums": {
			const { set, query } = task;
			const sums = await reading(set, (source) =>
				streamedSums(source, set.description, query, { ...groupingOf(set), signal }),
			);
			return { kind: "sums", sums };
		}
		case "study": {
			const { tallySources } = await import("../../../src/techniques/study/passes/studyPass.ts");
			const { set, question } = task;
			const sources = partsOf(set).map(
				(location) => () => openLocation(location, set.description, set.settings, { raw: false, signal }),
			);
			return {
				kind: "studyTallies",
				tallies: await tallySources(question, sources, { ...groupingOf(set), signal }),
			};
		}
		case "tally": {
			const { exactTally } = await import("../../../src/techniques/evaluation/heldOutPass.ts");
			const set = await withCohortSizes(task.set, signal);
			const sums = await readingWithSplit(set, (source) =>
				exactTally(heldOutOf(set, source, signal), task.question),
			);
			return { kind: "sums", sums };
		}
		case "histogramTotals": {
			const { HistogramStream } = await import("./histogramStream.ts");
			const shard = new HistogramStream(recordsOf({ ...task.set, float32Codes: true }, signal), task.spec);
			return { kind: "sums", sums: await shard.totals(task.round, task.state) };
		}
		default:
			return (await import("./registration/tasks.ts")).runRegistrationTask(task, signal);
	}
}
