/** The narrow ring of a job with distributed noise: each participant rounds its vector after it has added its share. */
import type { NoisedRing } from "../../plan/trainingPlan.ts";

/** Rounds to nearest in place. The noise makes the dropped bits uniform, so the error does not depend on the values. */
export function dropLowBits(vector: Uint32Array, { droppedBits, modulusBits }: NoisedRing): void {
	const words = new Int32Array(vector.buffer, vector.byteOffset, vector.length);
	const [half, mask] = [1 << (droppedBits - 1), (2 ** modulusBits - 1) | 0];
	for (let i = 0, end = words.length; i < end; i++) words[i] = ((words[i]! + half) >> droppedBits) & mask;
}

/** Converts a sum to the plan's full ring, in place. */
export function restoreLowBits(sum: Uint32Array, { droppedBits }: NoisedRing): void {
	const words = new Int32Array(sum.buffer, sum.byteOffset, sum.length);
	for (let i = 0, end = words.length; i < end; i++) words[i] = words[i]! << droppedBits;
}
