/**
 * Splits a pass over a folder into one task for each file, and adds the answers. Tasks and answers are plain data, and
 * neither they nor the order of the additions depend on who runs them.
 */
import type { StreamTask } from "./streamTasks.ts";

export type SummingTask = Extract<StreamTask, { kind: "sums" | "tally" | "histogramTotals" }>;

/** @returns undefined if the dataset is no folder, or a record's contribution depends on other files */
export function shardsOf(task: SummingTask): SummingTask[] | undefined {
	const { location } = task.set;
	if (location.kind !== "folder" || !addsUp(task)) return undefined;
	return location.files.map((file) => ({
		...task,
		set: { ...task.set, location: { ...location, files: [file] }, shardRows: file.records },
	}));
}

/** A person's rows are bounded together, and identical rows are numbered across files for the split. */
function addsUp(task: SummingTask): boolean {
	if (task.set.description.person !== undefined) return false;
	// One pass draws the samples of many rounds, which is cheaper than a pass for each.
	if (task.kind === "histogramTotals" && task.spec.privacy.samplingRate !== 1) return false;
	return task.kind === "sums" || task.set.split !== "occurrences";
}

/**
 * @param workers each runs one task at a time
 * @throws the error of the first shard that fails, once all workers are idle
 */
export async function sumOfShards<Task>(
	shards: readonly Task[],
	workers: readonly ((shard: Task) => Promise<Float64Array>)[],
): Promise<Float64Array> {
	const early = new Map<number, Float64Array>();
	const failures = new Map<number, unknown>();
	let total: Float64Array | undefined;
	let [started, added] = [0, 0];
	const take = (index: number, answer: Float64Array) => {
		early.set(index, answer);
		for (let sums = early.get(added); sums !== undefined; sums = early.get(added)) {
			total ??= new Float64Array(sums.length);
			for (let i = 0; i < sums.length; i++) total[i]! += sums[i]!;
			early.delete(added++);
		}
	};
	await Promise.all(
		workers.map(async (run) => {
			while (started < shards.length && failures.size === 0) {
				const index = started++;
				await run(shards[index]!).then(
					(answer) => take(index, answer),
					(error: unknown) => failures.set(index, error),
				);
			}
		}),
	);
	if (failures.size > 0) throw failures.get(Math.min(...failures.keys()));
	return total!;
}
