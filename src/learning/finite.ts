/** A vectorized check for NaN and infinity. */
import type { Vector } from "../privacy/values.ts";
import { passes } from "./vectors/passes.ts";

/** The maximum number of values that one instruction reads. */
const MAX_LANES = 4;

/** True when no value is NaN or infinite. */
export function allFinite(values: Vector): boolean {
	const { wasm, singles, doubles } = passes();
	const [room, check] =
		values.BYTES_PER_ELEMENT === 4 ? [singles, wasm.finiteSingles] : [doubles, wasm.finiteDoubles];
	for (let from = 0; from < values.length; from += room.length) {
		const block = values.subarray(from, from + room.length);
		room.set(block);
		room.fill(0, block.length, block.length + MAX_LANES);
		if (check(block.byteLength) === 0) return false;
	}
	return true;
}
