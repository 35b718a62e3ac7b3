/**
 * Operations on slices of vectors, mod 2^modulusBits. Workers receive slices because a second copy of a large
 * model's vector would use too much memory. tasks.ts composes them into tasks on whole vectors.
 */

import { releaseBuffer, releaseMemory } from "#crypto/encoding/releaseMemory.ts";
import { projectOnDirection, roundedDirection } from "#crypto/masking/directionProjection.ts";
import { ALIGNMENT, applyMasks, maskPacked, maskWords } from "#crypto/masking/maskStream.ts";
import {
	type ModulusBits,
	packedSize,
	packedSum,
	packedWords,
	requirePacked,
	unpackedSum,
	unpackRing,
} from "#crypto/masking/ringPacking.ts";
import { projectEachPacked, projectRing } from "#crypto/masking/ringProjection.ts";
import { projectSigns } from "#crypto/masking/signProjection.ts";
import { projectWords } from "#crypto/masking/subsetLookup.ts";
import { isSumOf } from "#crypto/masking/sumCheck.ts";
import { addWide, WIDE_BITS, wordCount } from "#crypto/masking/wideRing.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import { maskCommitment, type NormStatement, proveNorm, verifyNorms } from "./normProof.ts";

/** The maximum number of values in a piece, over all its vectors. */
const PIECE_VALUES = 2 ** 21;
const MAX_PIECE = 2 ** 20;

/** Returns the number of coordinates per piece, aligned to keystream blocks and bytes. */
export function coordinatesOfPiece(vectors: number): number {
	const blocks = Math.max(1, Math.floor(PIECE_VALUES / vectors / ALIGNMENT));
	return Math.min(MAX_PIECE, blocks * ALIGNMENT);
}

/** The slice of the vectors that a piece covers. */
interface Part {
	readonly modulusBits: ModulusBits;
	/** The offset of the slice, a multiple of 8 so that packed slices are whole bytes. */
	readonly first: number;
	readonly count: number;
}

/** The public rows that vectors are projected on. */
export type Rows =
	/** 128 rows of zeros and ones. */
	| { readonly kind: "ring"; readonly seed: Uint8Array }
	/** 16 rows of signs and zeros, followed by an optional direction. */
	| {
			readonly kind: "signs";
			readonly seed: Uint8Array;
			readonly direction?: { readonly seed: Uint8Array; readonly values: Float64Array } | undefined;
	  };

export type VectorPiece =
	/** Adds up masks and parts of vectors. The parts are consumed. */
	| (Part & {
			readonly kind: "add";
			readonly values?: Uint32Array | undefined;
			readonly packed: readonly Uint8Array[];
			readonly add: readonly Uint8Array[];
			readonly subtract: readonly Uint8Array[];
			/** The format in which to return the sum. */
			readonly as: "packed" | "values";
	  })
	/**
	 * Computes the part's contribution to the projections of its vectors and of the masks that the keys expand
	 * to. Consumes the vectors.
	 */
	| (Part & {
			readonly kind: "project";
			readonly rows: Rows;
			readonly packed: readonly Uint8Array[];
			readonly keys: readonly Uint8Array[];
			/** The number of leading coordinates to project, if not all of them. */
			readonly coordinates: number;
	  })
	/** Checks that the first vector is the sum of the others. Consumes the vectors. */
	| (Part & { readonly kind: "check"; readonly packed: readonly Uint8Array[] })
	/** Unmasks a part of a vector, and projects its first `coordinates` as signed integers, mod 2^32. Consumes the part. */
	| (Part & {
			readonly kind: "projectUnmasked";
			readonly seed: Uint8Array;
			/** The part, if it is unmasked already. */
			readonly values?: Uint32Array | undefined;
			readonly packed: readonly Uint8Array[];
			readonly add: readonly Uint8Array[];
			readonly subtract: readonly Uint8Array[];
			readonly coordinates: number;
	  })
	/** Hashes a whole packed vector, which is transferred to the worker and back. */
	| { readonly kind: "digest"; readonly packed: Uint8Array }
	/** Commits to projections of masks. */
	| {
			readonly kind: "commit";
			readonly basis: Uint8Array;
			readonly masks: readonly { readonly key: Uint8Array; readonly projections: Uint32Array }[];
	  }
	| { readonly kind: "proveNorm"; readonly given: Parameters<typeof proveNorm> }
	| {
			readonly kind: "verifyNorms";
			readonly modulusBits: ModulusBits;
			readonly normBound: number;
			readonly statements: readonly (NormStatement & { readonly proof: Uint8Array })[];
	  };

export type PieceResult =
	| { readonly kind: "packed"; readonly packed: Uint8Array }
	| { readonly kind: "values"; readonly values: Uint32Array }
	/** The projections of the packed vectors, then of the keys' masks, mod 2^32. */
	| { readonly kind: "projected"; readonly projections: readonly Uint32Array[] }
	| { readonly kind: "checked"; readonly isSum: boolean }
	| { readonly kind: "digested"; readonly packed: Uint8Array; readonly hash: Uint8Array }
	| { readonly kind: "committed"; readonly commitments: readonly Uint8Array[] }
	| { readonly kind: "proven"; readonly proof: ReturnType<typeof proveNorm> }
	| { readonly kind: "verified"; readonly hold: readonly boolean[] };

/** Runs one piece. It consumes the piece's vectors and has no other effects. */
export function runPiece(piece: VectorPiece): PieceResult {
	switch (piece.kind) {
		case "add":
			return added(piece);
		case "project":
			return { kind: "projected", projections: projected(piece) };
		case "check": {
			const isSum = isSumOf(
				piece.packed[0] as Uint8Array,
				piece.packed.slice(1),
				piece.modulusBits,
				piece.count,
			);
			for (const buffer of buffersOf(piece)) buffer.transfer(0);
			return { kind: "checked", isSum };
		}
		case "projectUnmasked":
			return { kind: "projected", projections: [projectUnmasked(piece)] };
		case "digest":
			return { kind: "digested", packed: piece.packed, hash: sha256(piece.packed) };
		case "commit":
			return {
				kind: "committed",
				commitments: piece.masks.map(({ key, projections }) => maskCommitment(key, piece.basis, projections)),
			};
		case "proveNorm":
			return { kind: "proven", proof: proveNorm(...piece.given) };
		case "verifyNorms":
			return { kind: "verified", hold: verifyNorms(piece, piece.statements) };
	}
}

/** Returns the buffers to transfer between threads with a piece or its result. */
export function buffersOf(piece: VectorPiece | PieceResult): ArrayBuffer[] {
	const { values, packed = [] } = piece as { values?: Uint32Array; packed?: Uint8Array | Uint8Array[] };
	const vectors = packed instanceof Uint8Array ? [packed] : packed;
	const all = [...(values === undefined ? [] : [values]), ...vectors];
	return [...new Set(all.map(({ buffer }) => buffer as ArrayBuffer))];
}

function added(piece: Extract<VectorPiece, { kind: "add" }>): PieceResult {
	const { modulusBits, first, count, add, subtract, as } = piece;
	const isInLanes = modulusBits === 16 || modulusBits === 32 || modulusBits === WIDE_BITS;
	const room = () => piece.packed[0] ?? new Uint8Array(packedSize(count, modulusBits));
	if (isInLanes || (as === "packed" && add.length + subtract.length === 0)) {
		const packed = room();
		if (piece.values !== undefined || piece.packed.length !== 1 || !isInLanes)
			packedSum(piece, modulusBits, count, packed);
		else requirePacked(packed, modulusBits, count);
		if (isInLanes) maskPacked(packed, modulusBits, add, subtract, first);
		if (piece.values !== undefined) releaseMemory(piece.values);
		if (as === "packed") return { kind: "packed", packed };

		const values = unpackRing(packed, modulusBits, count);
		releaseBuffer(packed);
		return { kind: "values", values };
	}

	const values = unpackedSum(piece, modulusBits, count);
	if (piece.values !== undefined) releaseMemory(piece.values);
	applyMasks(values, modulusBits, add, subtract, first);
	if (as === "values") {
		if (piece.packed[0] !== undefined) releaseBuffer(piece.packed[0]);
		reduce(values, modulusBits);
		return { kind: "values", values };
	}

	const packed = packedSum({ values, packed: [] }, modulusBits, count, room());
	releaseMemory(values);
	return { kind: "packed", packed };
}

function projectUnmasked(piece: Extract<VectorPiece, { kind: "projectUnmasked" }>): Uint32Array {
	const { seed, modulusBits, first, coordinates } = piece;
	const values =
		piece.values ??
		(added({ ...piece, kind: "add", as: "values" }) as Extract<PieceResult, { kind: "values" }>).values;
	extendSigns(new Int32Array(values.buffer, values.byteOffset, coordinates), 32 - modulusBits);
	const projections = projectSigns(seed, values.subarray(0, coordinates), 32, first);
	releaseMemory(values);
	return projections;
}

/** Takes four values at a time, which V8 runs three times as fast. */
function extendSigns(words: Int32Array, shift: number): void {
	const end = words.length;
	let i = 0;
	for (; i < end % 4; i++) words[i] = (words[i]! << shift) >> shift;
	for (; i < end; i += 4) {
		words[i] = (words[i]! << shift) >> shift;
		words[i + 1] = (words[i + 1]! << shift) >> shift;
		words[i + 2] = (words[i + 2]! << shift) >> shift;
		words[i + 3] = (words[i + 3]! << shift) >> shift;
	}
}

type ProjectPiece = Extract<VectorPiece, { kind: "project" }>;

function projected(piece: ProjectPiece): Uint32Array[] {
	const all = projectedTogether(piece) ?? projectedInTurn(piece);
	for (const buffer of buffersOf(piece)) buffer.transfer(0);
	return all;
}

/** Projects block by block, and expands the rows once for all vectors. Undefined for the rarer kinds of pieces. */
function projectedTogether(piece: ProjectPiece): Uint32Array[] | undefined {
	const { rows, modulusBits, first, count, coordinates, packed, keys } = piece;
	if (rows.kind === "ring") {
		const isPlain = keys.length === 0 && coordinates === count;
		return isPlain ? projectEachPacked(rows.seed, packed, modulusBits, count, first) : undefined;
	}

	if (rows.direction !== undefined || modulusBits === WIDE_BITS) return undefined;
	const vectors = [
		...packed.map((part) => packedWords(part, modulusBits, count)),
		...keys.map((key) => maskWords(key, modulusBits, first)),
	];
	return projectWords("signs", rows.seed, vectors, modulusBits, coordinates, first);
}

/** Projects one vector at a time, because expanding all masks together would take many times the piece's memory. */
function projectedInTurn(piece: ProjectPiece): Uint32Array[] {
	const { rows, modulusBits, first, count, coordinates, packed, keys } = piece;
	const project = projectionOn(rows, piece);
	const projectOwn = (vector: Uint32Array) => {
		const projections = project(vector.subarray(0, wordCount(coordinates, modulusBits)));
		releaseMemory(vector);
		return projections;
	};
	return [
		...packed.map((part) => projectOwn(unpackRing(part, modulusBits, count))),
		...keys.map((key) => {
			const mask = new Uint32Array(wordCount(coordinates, modulusBits));
			applyMasks(mask, modulusBits, [key], [], first);
			return projectOwn(mask);
		}),
	];
}

function projectionOn(rows: Rows, { modulusBits, first }: Part): (part: Uint32Array) => Uint32Array {
	const { seed } = rows;
	if (rows.kind === "ring") return (part) => projectRing(seed, part, modulusBits, first);
	const { direction } = rows;
	const row = direction && roundedDirection(direction.seed, direction.values, first);
	return (part) => {
		const signs = projectSigns(seed, part, modulusBits, first);
		return row === undefined ? signs : Uint32Array.of(...signs, projectOnDirection(row, part, modulusBits));
	};
}

/** Adds `values` to `total` in place, mod 2^32 or, in the wide ring, mod 2^64. */
export function addInto(total: Uint32Array, values: Uint32Array, modulusBits: ModulusBits): void {
	if (modulusBits === WIDE_BITS) addWide(total, values);
	else for (let i = 0; i < total.length; i++) total[i] = (total[i] as number) + (values[i] as number);
}

/** Keeps the low bits of each value. */
export function reduce(values: Uint32Array, modulusBits: ModulusBits): void {
	if (modulusBits >= 32) return;
	const mask = (2 ** modulusBits - 1) | 0;
	const words = new Int32Array(values.buffer, values.byteOffset, values.length);
	for (let i = 0; i < words.length; i++) words[i]! &= mask;
}
