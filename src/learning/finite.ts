/** Checks for NaN and infinity. */
import { AlthingError } from "../../crypto/error.ts";
import type { Vector } from "../privacy/values.ts";
import { passes } from "./vectors/passes.ts";

/** The maximum number of values that one instruction reads. */
const MAX_LANES = 4;

/** True when no value is NaN or infinite. The check is vectorized. */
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

/** @throws AlthingError `learning.invalid_argument` unless the value is positive and finite */
export function requirePositive(what: string, value: number): void {
	if (Number.isFinite(value) && value > 0) return;
	throw new AlthingError(
		"learning.invalid_argument",
		`The ${what} must be a positive number, not ${value}.`,
		{ what, value },
	);
}

export function holdsFiniteNumbers(value: unknown): boolean {
	if (value instanceof Float64Array || value instanceof Float32Array) return allFinite(value);
	if (typeof value === "number") return Number.isFinite(value);
	return typeof value !== "object" || value === null || Object.values(value).every(holdsFiniteNumbers);
}
