/** Takes the place of a buffer of random words that a module keeps, which would carry one scenario's words into the next. */
import { RandomWords as BufferedWords } from "#src/privacy/samplers/randomWords.ts";
import { currentProcess } from "./process.ts";

const buffers = new WeakMap<object, BufferedWords>();

export class RandomWords extends BufferedWords {
	override word(): number {
		return buffers.getOrInsertComputed(currentProcess() ?? this, () => new BufferedWords()).word();
	}
}
