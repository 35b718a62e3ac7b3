/** The map step of every pass over a folder. It keeps no state, so any thread or process may run it, and run it again. */

import type { Rows } from "#src/data/batches/plannedBatches.ts";
import { cohortSizes } from "#src/data/derivation/cohortSource.ts";
import {
	groupingOf,
	reading,
	readingHeldOut,
	readingWithSplit,
	recordsOf,
	withCohortSizes,
} from "./cohortSet.ts";
import { BLOCK_ROWS, passOfJob } from "./jobRecords.ts";
import { coinsOf } from "./shards.ts";
import type { MapTask, StreamResult } from "./streamTasks.ts";

/**
 * Tasks and results survive a structured clone, as by `v8.serialize`. Both are secret: tasks hold keys and seeds, and
 * results hold records or sums without noise. Modules are imported lazily, so that a task loads only what it needs.
 * @throws AlthingError `data.*`, `query.*`, `learning.*`
 */
export async function runMapTask(task: MapTask, signal: AbortSignal): Promise<StreamResult> {
	switch (task.kind) {
		case "sums": {
			const { streamedSums } = await import("#src/techniques/queries/streamedSums.ts");
			const { set, query } = task;
			const cells = await reading(
				set,
				(source) => streamedSums(source, set.description, query, { ...groupingOf(set), signal }),
				{ signal },
			);
			return { kind: "cells", cells };
		}
		case "study":
			return (await import("./studyTallies.ts")).tallyStudy(task, signal);
		case "tally": {
			const { exactTally } = await import("#src/techniques/evaluation/heldOutPass.ts");
			const set = await withCohortSizes(task.set, signal);
			const cells = await readingHeldOut(set, (records) => exactTally(records, task.question), signal);
			return { kind: "cells", cells };
		}
		case "histogramTotals": {
			const { totalsOfShard } = await import("./histogramStream.ts");
			return { kind: "sums", sums: await totalsOfShard(task, recordsOf(task.set, signal)) };
		}
		case "cohortSizes": {
			const { trainingRows, heldOutRows } = await readingWithSplit(
				task.set,
				(source) => cohortSizes(source, signal),
				signal,
			);
			return { kind: "sums", sums: Float64Array.of(trainingRows, heldOutRows) };
		}
		case "batches": {
			const { batches } = await passOfJob(recordsOf(task.set, signal), {
				plan: task.plan,
				coins: coinsOf(task),
			});
			return { kind: "batches", part: batches!.part() };
		}
		case "testRows": {
			const blocks: Rows[] = [];
			const take = ({ features, labels, rows }: Rows) => {
				blocks.push({ features: features.slice(), labels: labels.slice(), rows });
			};
			await passOfJob(recordsOf(task.set, signal), { every: [{ part: "heldOut", rows: BLOCK_ROWS, take }] });
			return { kind: "rows", blocks };
		}
		case "losses":
		case "gradient": {
			const { modelSumsOf } = await import("./modelSums.ts");
			return { kind: "sums", sums: await modelSumsOf(task, recordsOf(task.set, signal)) };
		}
		case "metrics": {
			const { metricsPart } = await import("#src/analysis/validation/exactMetrics.ts");
			const { set, question } = task;
			const part = await readingHeldOut(set, (records) => metricsPart(records, question), signal);
			return { kind: "metrics", part };
		}
		default:
			return (await import("./registration/tasks.ts")).runRegistrationTask(task, signal);
	}
}
