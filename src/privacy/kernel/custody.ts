/**
 * Makes and opens samples and bounded sums. Each opens once. Only the kernel and its plug-ins may import this file: the code
 * that selects units makes the sample, and the code that clips them makes the sum.
 */
import { AlthingError } from "#crypto/error.ts";
import type { Partition } from "../budget/records.ts";
import type { Values, Vector } from "../values.ts";
import type { BoundedSum, Sample } from "./opaque.ts";

/** How units were selected. All of it is public. */
export interface Origin {
	/** Empty for public values, such as zeros. */
	readonly reads: readonly Partition[];
	/** The rate of the secret Poisson sample; 1 for any other selection. */
	readonly samplingRate: number;
	/** Names the coins of one round's samples. A node accepts it for one contribution. */
	readonly sampleId?: string | undefined;
	/** The delta that it costs to refuse a sample for its size. */
	readonly tail?: number;
}

export interface OpenSample<Units> {
	readonly units: Units;
	readonly origin: Origin;
}

export interface OpenSum {
	readonly totals: Values;
	/** A vector that holds exactly the totals, and that noise may overwrite. */
	readonly storage?: Vector | undefined;
	/** The most that one unit moves the totals, in L2, floating-point error included. */
	readonly bound: number;
	/** Whether the totals are integers for any records. */
	readonly isWhole?: boolean;
	readonly origin: Origin;
}

const contents = new WeakMap<object, unknown>();

export function makeSample<Units>(units: Units, origin: Origin): Sample<Units> {
	return enclose({ units, origin }) as Sample<Units>;
}

/** @throws AlthingError `privacy.misuse` if it has been used */
export function takeSample<Units>(sample: Sample<Units>): OpenSample<Units> {
	return take(sample, "sample") as OpenSample<Units>;
}

/** @throws AlthingError `privacy.misuse` for a bound that is negative or not finite */
export function makeSum(sum: OpenSum): BoundedSum {
	if (!(sum.bound >= 0 && sum.bound < Number.POSITIVE_INFINITY)) throw misuse("a sum has no finite bound");
	return enclose(sum) as BoundedSum;
}

/** @throws AlthingError `privacy.misuse` if it has been used */
export function takeSum(sum: BoundedSum): OpenSum {
	return take(sum, "sum") as OpenSum;
}

/** @param reason a clause that does not depend on records */
export function misuse(reason: string): AlthingError {
	return new AlthingError(
		"privacy.misuse",
		`Nothing was released, because ${reason}. This is a bug in the technique; please report it.`,
	);
}

function enclose(content: unknown): object {
	const handle = Object.freeze({});
	contents.set(handle, content);
	return handle;
}

function take(handle: object, noun: string): unknown {
	const content = contents.get(handle);
	if (!contents.delete(handle)) throw misuse(`a ${noun} was used twice, or was not made by the kernel`);
	return content;
}
