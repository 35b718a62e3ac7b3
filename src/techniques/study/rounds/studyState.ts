/** The global state of a study: the totals revealed so far, and finally the answer. */
import { z } from "zod";
import { decodeCanonical, encodeCanonical } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import type { StudyAnswer } from "../contract/answer.ts";

export const WORD_BYTES = 4;

const runningSchema = z.strictObject({
	/** For each past round, the words that it used, in little-endian order. */
	totals: z.array(z.instanceof(Uint8Array).refine(({ length }) => length % WORD_BYTES === 0)),
	/** The names of the next round's sums. */
	pending: z.array(z.string()),
});
const stateSchema = z.union([runningSchema, z.strictObject({ answer: z.string() })]);

export interface RunningState {
	readonly totals: readonly Uint8Array[];
	readonly pending: readonly string[];
}

export function runningState({ totals, pending }: RunningState): Uint8Array {
	return encodeCanonical({ totals, pending });
}

/**
 * JSON has only finite numbers, so any other becomes null.
 * @param answer with findings, and without sentences
 */
export function finalState(answer: StudyAnswer): Uint8Array {
	return encodeCanonical({ answer: JSON.stringify(answer) });
}

/** @throws AlthingError `study.bad_state`, also if the study has finished */
export function runningIn(state: Uint8Array): RunningState {
	return readState(state, (decoded) => runningSchema.parse(decoded));
}

/**
 * Returns undefined until the study has finished.
 * @throws AlthingError `study.bad_state`
 */
export function answerIn(state: Uint8Array): StudyAnswer | undefined {
	return readState(state, (decoded) => {
		const parsed = stateSchema.parse(decoded);
		return "answer" in parsed ? JSON.parse(parsed.answer) : undefined;
	});
}

function readState<Read>(state: Uint8Array, read: (decoded: unknown) => Read): Read {
	try {
		return read(decodeCanonical(state));
	} catch (cause) {
		throw new AlthingError(
			"study.bad_state",
			"The study's state is damaged. Submit the study again.",
			{},
			{ cause },
		);
	}
}

export function bytesOfWords(words: Uint32Array): Uint8Array {
	const view = new DataView(new ArrayBuffer(words.length * WORD_BYTES));
	for (const [i, word] of words.entries()) view.setUint32(i * WORD_BYTES, word, true);
	return new Uint8Array(view.buffer);
}

export function wordsOfBytes({ buffer, byteOffset, length }: Uint8Array): Uint32Array {
	const view = new DataView(buffer, byteOffset, length);
	return new Uint32Array(length / WORD_BYTES).map((_, i) => view.getUint32(i * WORD_BYTES, true));
}
