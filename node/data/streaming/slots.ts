/**
 * Collects the answers of a pass. Each task has one slot, which its first answer fills, so nothing counts twice. Answers
 * are combined in the order of the tasks, whenever they arrive.
 */
import { AlthingError } from "#crypto/error.ts";
import { passEnded } from "#src/data/cancellation.ts";
import { type CellSum, mergeCells } from "#src/privacy/kernel/sumCells.ts";
import type { MapExecutor } from "./mapExecutor.ts";
import type { MapTask, StreamResult } from "./streamTasks.ts";

type Answer<Kind> = Extract<StreamResult, { kind: Kind }>;

/** What runs the tasks of a pass, and what ends it. */
export interface Mapper {
	readonly executor: MapExecutor;
	readonly signal: AbortSignal;
}

/**
 * Runs the tasks, and calls `take` exactly once for each, in their order.
 * @throws the error of a task or of `take`; AlthingError `workers.protocol` if a slot stays empty, `data.pass_ended`
 */
export async function eachAnswer<Kind extends StreamResult["kind"]>(
	{ executor, signal }: Mapper,
	tasks: readonly MapTask[],
	kind: Kind,
	take: (answer: Answer<Kind>, index: number) => void,
): Promise<void> {
	const early = new Map<number, StreamResult>();
	const failed = new AbortController();
	const ended = AbortSignal.any([signal, failed.signal]);
	let taken = 0;
	const fill = (index: number, result: StreamResult) => {
		try {
			if (tasks[index] === undefined) throw broken("an answer belongs to no task");
			if (ended.aborted || index < taken || early.has(index)) return;
			early.set(index, result);
			for (; early.has(taken); early.delete(taken++)) take(answer(early.get(taken)!, kind), taken);
		} catch (error) {
			failed.abort(error);
		}
	};
	try {
		if (tasks.length > 0 && !ended.aborted) await executor.map(tasks, fill, ended);
	} catch (error) {
		if (!ended.aborted) failed.abort(error);
	}
	failed.signal.throwIfAborted();
	if (signal.aborted) throw passEnded("the dataset");
	if (taken < tasks.length) throw broken("a task was not answered");
}

/** Adds the answers of tasks that return sums. @throws as {@link eachAnswer} */
export async function sumOfAnswers(mapper: Mapper, tasks: readonly MapTask[]): Promise<Float64Array> {
	let total: Float64Array | undefined;
	await eachAnswer(mapper, tasks, "sums", ({ sums }) => {
		total ??= new Float64Array(sums.length);
		if (sums.length !== total.length) throw broken("its sums differ in length");
		for (let i = 0; i < sums.length; i++) total[i]! += sums[i]!;
	});
	return total!;
}

/** Adds the answers of tasks that return the kernel's sparse sums. @throws as {@link eachAnswer} */
export async function cellsOfAnswers(mapper: Mapper, tasks: readonly MapTask[]): Promise<CellSum> {
	let total: CellSum | undefined;
	await eachAnswer(mapper, tasks, "cells", ({ cells }) => {
		// A copy, because a deserialized array may share its buffer, and the total moves to another thread.
		total = total === undefined ? { ...cells, totals: cells.totals.slice() } : mergeCells(total, cells);
	});
	return total!;
}

/** @throws AlthingError `workers.protocol` if the result is of another kind */
export function answer<Kind extends StreamResult["kind"]>(result: StreamResult, kind: Kind): Answer<Kind> {
	if (result.kind !== kind)
		throw new AlthingError(
			"workers.protocol",
			`A streaming thread returned a ${result.kind} result where ${kind} was expected.`,
		);
	return result as Answer<Kind>;
}

function broken(how: string): AlthingError {
	return new AlthingError(
		"workers.protocol",
		`A pass over a folder was discarded, because ${how}. Try again.`,
	);
}
