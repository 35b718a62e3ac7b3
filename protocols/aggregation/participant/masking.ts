/** The masks of one input, and the checks on a caller's vector. */
import { AlthingError } from "#crypto/error.ts";
import { isReduced } from "#crypto/masking/ringPacking.ts";
import { wordCount } from "#crypto/masking/wideRing.ts";
import type { PeerId } from "../../contract.ts";
import { selfMaskKey } from "../wire/sessionId.ts";

/** The keys of the masks that are added to an input and of those that are subtracted. */
export interface Masks {
	readonly add: readonly Uint8Array[];
	readonly subtract: readonly Uint8Array[];
}

/** An input that another session has masked. */
export interface MaskedInput extends Masks {
	readonly packed: Uint8Array;
	readonly isWithinBound: boolean;
}

/** A member adds its self mask and its masks with mates that sort after it, and subtracts the others. */
export function masksOf(
	sid: Uint8Array,
	self: PeerId,
	selfSeed: Uint8Array,
	pairSeeds: Iterable<readonly [PeerId, Uint8Array]>,
): Masks {
	const add = [selfMaskKey(sid, selfSeed)];
	const subtract: Uint8Array[] = [];
	for (const [mate, seed] of pairSeeds) (self < mate ? add : subtract).push(seed);
	return { add, subtract };
}

/** @throws AlthingError `aggregation.bad_input` */
export function requireInput(
	values: Uint32Array,
	{ length, modulusBits }: { readonly length: number; readonly modulusBits: number },
): void {
	if (values.length !== wordCount(length, modulusBits)) {
		throw new AlthingError(
			"aggregation.bad_input",
			`The input has ${values.length} values; the session sums vectors of ${length}.`,
		);
	}
	if (!isReduced(values, modulusBits)) {
		throw new AlthingError(
			"aggregation.bad_input",
			`The input has a value outside 0 to 2^${modulusBits} - 1.`,
		);
	}
}
