/** The ways in which a cheater changes one field. */
import { isDeepStrictEqual } from "node:util";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { Declared } from "./schemas.ts";

/** What a cheater knows when it changes a field. */
export interface Knowledge {
	readonly declared: Declared | undefined;
	readonly self: PeerId;
	readonly members: readonly PeerId[];
	readonly honest: readonly PeerId[];
	/** The latest different value of this field in a message that the cheater sent itself, or got from another member. */
	seen(whose: "own" | "other"): unknown;
}

/** Returned by a change that removes the field. */
export const OMITTED = Symbol("omitted");

/** Returns the new value, or `undefined` where the change does not apply to this type. */
type Change = (value: unknown, knowledge: Knowledge) => unknown;

const isBytes = (value: unknown): value is Uint8Array => value instanceof Uint8Array;
const isSequence = (value: unknown): value is Uint8Array | unknown[] =>
	isBytes(value) || Array.isArray(value);

/** Flips the lowest bit of one byte, which keeps a little-endian field element or scalar in range. */
function flipped(value: unknown, placeOf: (length: number) => number): Uint8Array | undefined {
	if (!isBytes(value)) return undefined;
	const place = placeOf(value.length);
	return value.map((byte, at) => (at === place ? byte ^ 1 : byte));
}

export const CHANGES: Readonly<Record<string, Change>> = {
	zero(value) {
		if (isBytes(value)) return new Uint8Array(value.length);
		if (Array.isArray(value)) return [];
		return { number: 0, bigint: 0n, string: "" }[typeof value as string];
	},
	largest(value, { declared }) {
		if (isBytes(value)) return new Uint8Array(value.length).fill(0xff);
		return typeof value === "number" ? (declared?.largest ?? Number.MAX_SAFE_INTEGER) : undefined;
	},
	next(value, { declared }) {
		if (typeof value === "number") return value + 1;
		if (typeof value === "boolean") return !value;
		if (typeof value !== "string") return flipped(value, () => 0);
		const choices = [...(declared?.choices ?? [])];
		if (choices.length > 0) return choices[(choices.indexOf(value) + 1) % choices.length];
		return value.slice(0, -1) + (value.endsWith("1") ? "2" : "1");
	},
	previous: (value) => (typeof value === "number" ? value - 1 : flipped(value, (length) => length - 1)),
	middle: (value) => flipped(value, (length) => (length > 64 ? 8 * Math.floor(length / 16) : -1)),
	other: (value, { members, honest, seen }) =>
		members.includes(value as PeerId) ? honest.find((peer) => peer !== value) : seen("other"),
	earlier: (value, { members, self, seen }) => (members.includes(value as PeerId) ? self : seen("own")),
	omit: () => OMITTED,
	shorter: (value) => (isBytes(value) ? value.slice(0, -1) : undefined),
	empty: (value) => (isBytes(value) ? new Uint8Array() : undefined),
	longer(value) {
		if (!isSequence(value)) return undefined;
		return isBytes(value)
			? new Uint8Array(Buffer.concat([value, Uint8Array.of(0)]))
			: [...value, ...value.slice(0, 1)];
	},
	reversed: (value) => (Array.isArray(value) ? value.toReversed() : undefined),
};

/** Byte strings compare by content, whether or not they are Buffers. */
export function isSame(a: unknown, b: unknown): boolean {
	return isBytes(a) && isBytes(b) ? Buffer.compare(a, b) === 0 : isDeepStrictEqual(a, b);
}
