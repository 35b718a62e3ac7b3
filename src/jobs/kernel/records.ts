/** Opens a task's records. Only the kernel and its plug-ins may import this file. */

import { AlthingError } from "#crypto/error.ts";
import type { Noised } from "../../privacy/kernel/opaque.ts";
import { unseal } from "../../privacy/kernel/sealing.ts";
import type { LocalJob, LocalRecords } from "../localJob.ts";
import { roundBuffers, type StreamedPart } from "../passes.ts";
import type { RoundOutput } from "../sumRounds.ts";

/** Returns the records in memory, if the task has any. */
export function recordsOf({ records }: Pick<LocalJob, "records">): LocalRecords | undefined {
	return records as LocalRecords | undefined;
}

/**
 * Returns the result of the pass for a task, or undefined if the job's records are in memory.
 * @throws AlthingError `workers.protocol` if the task has both or neither, which is a bug
 */
export function passedFor<Kind extends StreamedPart["kind"]>(
	{ records }: Pick<LocalJob, "records">,
	streamed: unknown,
	kind: Kind,
): Extract<StreamedPart, { kind: Kind }> | undefined {
	const part = streamed as StreamedPart | undefined;
	if (records === undefined ? part?.kind === kind : part === undefined)
		return part as Extract<StreamedPart, { kind: Kind }> | undefined;
	throw new AlthingError("workers.protocol", "a task has either records or what a pass over them found");
}

/** Returns the buffers of what a task has from the records, to move them to its thread and leave no copy without noise. */
export function recordBuffers(task: object): ArrayBuffer[] {
	const { streamed, prepared } = task as { streamed?: StreamedPart; prepared?: Noised<RoundOutput> };
	return prepared === undefined
		? streamedBuffers(streamed)
		: [unseal(prepared).value.vector.buffer as ArrayBuffer];
}

function streamedBuffers(part: StreamedPart | undefined): ArrayBuffer[] {
	if (part === undefined) return [];
	if (part.kind === "cells") return [part.cells.totals.buffer as ArrayBuffer];
	return part.kind === "sums" ? [part.sums.buffer as ArrayBuffer] : roundBuffers(part.round);
}
