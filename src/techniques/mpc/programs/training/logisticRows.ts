/** The rows of a logistic regression by Newton's method: finer features, and a validated bit that marks a record. */
import { boundedInputs } from "../../arithmetic/bounds.ts";
import type { Bits } from "../../arithmetic/comparison.ts";
import { indices } from "../../arithmetic/matrices.ts";
import { Numbers } from "../../arithmetic/numbers.ts";
import type { StageCircuit } from "../../stageCircuit.ts";
import { sharedFeatures } from "./trainingRecords.ts";

/** Bits of a feature. */
export const FINE_BITS = 16;

export interface FineRows {
	/** The rows, each ending with its `exists` bit for the intercept. */
	readonly features: Numbers;
	/** One bit per row: 1 for a record, 0 for padding. */
	readonly exists: Bits;
}

export interface LabeledRows extends FineRows {
	readonly targets: Bits;
}

/** The rows of all organizations, one after another. @param width of a row, with the intercept's column */
export function fineRows(circuit: StageCircuit, kind: string, rowsPerSite: number, width: number): FineRows {
	const values = sharedFeatures(circuit, `fine/${kind}`, rowsPerSite * (width - 1), FINE_BITS);
	const exists = sharedBits(circuit, `fine/${kind}Exists`, rowsPerSite);
	const features = Numbers.join([values, exists]).at(
		indices(exists.length).flatMap((row) => [
			...indices(width - 1).map((column) => row * (width - 1) + column),
			values.length + row,
		]),
	);
	return { features, exists };
}

export function labeledRows(
	circuit: StageCircuit,
	kind: string,
	rowsPerSite: number,
	width: number,
): LabeledRows {
	return {
		...fineRows(circuit, kind, rowsPerSite, width),
		targets: sharedBits(circuit, `${kind}Targets`, rowsPerSite),
	};
}

/** Stacks two sets of rows. */
export function joinedRows(first: LabeledRows, second: LabeledRows): LabeledRows {
	const joined = (part: keyof LabeledRows) => Numbers.join([first[part], second[part]]);
	return { features: joined("features"), exists: joined("exists"), targets: joined("targets") };
}

/** The inputs that {@link fineRows} asks for. @param rows with {@link FINE_BITS}, and a 1 at the end of each record */
export function fineInputs(kind: string, rows: Float64Array, width: number): Record<string, Float64Array> {
	const isLast = (index: number) => index % width === width - 1;
	return {
		[`fine/${kind}`]: rows.filter((_, index) => !isLast(index)),
		[`fine/${kind}Exists`]: rows.filter((_, index) => isLast(index)).map(Math.sign),
	};
}

function sharedBits(circuit: StageCircuit, name: string, lengthPerSite: number): Bits {
	return Numbers.join(boundedInputs(circuit, name, lengthPerSite, { least: 0n, largest: 1n }));
}
