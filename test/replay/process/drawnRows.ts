/**
 * Takes the place of src/data/persons/drawRows.ts. The draws are the product's own, but their coins depend on a
 * person's number of rows alone, so that an added person changes nobody else's.
 */
import { hash } from "node:crypto";
import * as real from "#src/data/persons/drawRows.ts";
import { RandomWords } from "#src/privacy/samplers/randomWords.ts";

export * from "#src/data/persons/drawRows.ts";

class FixedWords extends RandomWords {
	override belowNumber(bound: number): number {
		return hash("md5", `${bound}`, "buffer").readUInt32LE() % bound;
	}
}

const words = new FixedWords();

export const drawIndices: typeof real.drawIndices = (count, maxDrawn) =>
	real.drawIndices(count, maxDrawn, words);

export const drawRows: typeof real.drawRows = (personStarts, person, maxRows) =>
	real.drawRows(personStarts, person, maxRows, words);
