/** Tells a tape what the recorder does not see: each node's test set, and the batches that a pass has drawn. */
import { Datasets } from "#node/data/datasets.ts";
import { PlannedRounds } from "#node/data/streaming/plannedRounds.ts";
import { streamed } from "../process/taps.ts";
import type { Tape } from "./tape.ts";

const { parts } = Datasets.prototype;
const { stampedBatchesOf } = PlannedRounds.prototype;

let tape: Tape | undefined;

export function reportSamplesTo(next: Tape): void {
	tape = next;
	streamed.trainingRecords.clear();
}

// Replaced on loading, because the controls wrap and restore these methods.
Datasets.prototype.parts = async function (...given) {
	const split = await parts.apply(this, given);
	tape?.noteSplit(split);
	return split;
};
PlannedRounds.prototype.stampedBatchesOf = async function (round) {
	const drawn = await stampedBatchesOf.call(this, round);
	for (const batch of drawn.batches) {
		const draw = streamed.draws.get(batch);
		streamed.draws.delete(batch);
		if (draw !== undefined) tape?.noteSample(draw.rate, draw.partition);
	}
	return drawn;
};
