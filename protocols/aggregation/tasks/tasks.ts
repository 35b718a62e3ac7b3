/**
 * The heavy vector operations of secure aggregation as pure tasks, mod 2^modulusBits. The thread that owns
 * the vectors hands a worker one slice at a time and combines the results.
 */

import { type ByteParts, partsOf as bytePartsOf, sizeOf } from "#crypto/encoding/byteParts.ts";
import { releaseBuffer, releaseMemory } from "#crypto/encoding/releaseMemory.ts";
import { AlthingError } from "#crypto/error.ts";
import {
	type ModulusBits,
	packedSize,
	packRing,
	requirePacked,
	unpackRing,
} from "#crypto/masking/ringPacking.ts";
import { PROJECTIONS } from "#crypto/masking/ringProjection.ts";
import { SIGN_PROJECTIONS } from "#crypto/masking/signProjection.ts";
import { wordCount } from "#crypto/masking/wideRing.ts";
import { rememberHash } from "#crypto/primitives/hash.ts";
import type { PeerId } from "../../contract.ts";
import { pairSeeds, selfMaskKeysOf } from "../wire/sessionId.ts";
import { derivePad, type NormStatement } from "./normProof.ts";
import {
	addInto,
	buffersOf,
	coordinatesOfPiece,
	type PieceResult,
	type Rows,
	reduce,
	runPiece,
	type VectorPiece,
} from "./pieces.ts";

interface Ring {
	readonly length: number;
	readonly modulusBits: ModulusBits;
}

interface SignedMask {
	readonly sign: 1 | -1;
	readonly key: Uint8Array;
}

/** The seeds of the masks in a decided sum. */
export interface MaskRemoval {
	readonly sid: Uint8Array;
	/** Self masks, which the survivors added. */
	readonly selfSeeds: readonly Uint8Array[];
	/** Seeds between survivors and dropped members. */
	readonly edges: readonly { readonly survivor: PeerId; readonly gone: PeerId; readonly seed: Uint8Array }[];
	/** Dropped members' mask secrets, with the survivors that are masked against them. */
	readonly secrets: readonly {
		readonly peer: PeerId;
		readonly secret: Uint8Array;
		readonly mates: readonly { readonly peer: PeerId; readonly maskKey: Uint8Array }[];
	}[];
}

/** Compares a masked sum with the survivors' claims about their inputs or, if all inputs are given, with those. */
type CompareTask = Ring & {
	readonly kind: "compare";
	readonly packed: Uint8Array;
	readonly seed: Uint8Array;
	/** Packed projections of the survivors. */
	readonly projections: readonly Uint8Array[];
	/** The packed masked inputs of survivors whose projection was wrong. */
	readonly inputs: readonly Uint8Array[];
	/** The inputs whose memory can be released afterward. */
	readonly spent?: readonly Uint8Array[] | undefined;
};

/** Removes the masks from a masked sum. */
type UnmaskTask = Ring & {
	readonly kind: "unmask";
	readonly packed: ByteParts;
	readonly masks: MaskRemoval;
	/** Vectors whose memory can be released first, to make room for the sum. */
	readonly spent?: readonly (Uint8Array | Uint32Array)[] | undefined;
};

/**
 * The 16 sign projections, plus an optional direction, of the first `coordinates` of packed vectors and of
 * masks.
 */
type SignsTask = Ring & {
	readonly kind: "signs";
	readonly seed: Uint8Array;
	readonly direction?: { readonly seed: Uint8Array; readonly values: Float64Array } | undefined;
	readonly coordinates: number;
	readonly vectors: readonly ByteParts[];
	readonly keys: readonly Uint8Array[];
	/** The basis hash, if the masks' projections are committed to rather than revealed. */
	readonly committedOver?: Uint8Array | undefined;
	/**
	 * Set in a narrow ring, where pads stand in for the projections of masks. It has the sign with which each key's mask
	 * is in the vectors.
	 */
	readonly narrowSigns?: readonly (1 | -1)[] | undefined;
	/** The task's one vector without the keys' masks, if it is at hand. A narrow ring then need not remove them again. */
	readonly unmasked?: Uint32Array | undefined;
};

export type AggregationTask =
	/** Adds the masks of `add` to a plain or packed vector and subtracts those of `subtract`. */
	| (Ring & {
			readonly kind: "mask";
			readonly values: Uint32Array | Uint8Array;
			readonly add: readonly Uint8Array[];
			readonly subtract: readonly Uint8Array[];
			/** For a slice of a longer vector: its first coordinate, a multiple of 8. */
			readonly offset?: number | undefined;
	  })
	/** Sums packed vectors. If there is a running sum, they are added to it in place. */
	| (Ring & {
			readonly kind: "sum";
			readonly into?: Uint8Array | undefined;
			readonly inputs: readonly Uint8Array[];
			/** The inputs whose memory can be released afterward. */
			readonly spent?: readonly Uint8Array[] | undefined;
	  })
	/** Hashes a packed vector, which is transferred and returned in another buffer. */
	| (Ring & { readonly kind: "digest"; readonly packed: Uint8Array })
	/** Projects a packed vector. */
	| (Ring & { readonly kind: "project"; readonly packed: Uint8Array; readonly seed: Uint8Array })
	| SignsTask
	/** Projects a masked input and the masks in it, commits to the latter and proves the input's norm. */
	| (Ring & {
			readonly kind: "proveNorm";
			readonly author: PeerId;
			readonly basis: Uint8Array;
			readonly normBound: number;
			/** The number of length classes that the proof may choose from (normProof.ts). */
			readonly lengthClasses: number;
			readonly seed: Uint8Array;
			readonly coordinates: number;
			readonly packed: ByteParts;
			/** The masks that were added to or subtracted from the input. */
			readonly masks: readonly SignedMask[];
			readonly isNarrow?: boolean | undefined;
			readonly unmasked?: SignsTask["unmasked"];
	  })
	/** Verifies norm proofs. */
	| (Ring & {
			readonly kind: "verifyNorms";
			readonly normBound: number;
			readonly statements: readonly (NormStatement & { readonly proof: Uint8Array })[];
	  })
	| CompareTask
	| UnmaskTask;

export type AggregationTaskResult =
	| { readonly kind: "mask"; readonly packed: Uint8Array; readonly hash: Uint8Array }
	| { readonly kind: "sum"; readonly packed: Uint8Array }
	| { readonly kind: "digest"; readonly packed: Uint8Array; readonly hash: Uint8Array }
	| { readonly kind: "project"; readonly packed: Uint8Array }
	/** The packed vectors or their commitments, in task order. */
	| { readonly kind: "signs"; readonly vectors: readonly Uint8Array[]; readonly keys: readonly Uint8Array[] }
	| {
			readonly kind: "normProven";
			/** Packed projections of the masked input. */
			readonly input: Uint8Array;
			/** The commitments, in mask order. */
			readonly commitments: readonly Uint8Array[];
			readonly lengthClass: number;
			/** The proof. Empty if the input's norm is too large. */
			readonly proof: Uint8Array;
	  }
	| { readonly kind: "normsVerified"; readonly hold: readonly boolean[] }
	| { readonly kind: "compare"; readonly matches: boolean }
	| { readonly kind: "unmask"; readonly sum: Uint32Array };

type Steps<Result> = Generator<VectorPiece, Result, PieceResult>;

/** Executes a task on this thread. @throws AlthingError `crypto.bad_length` for vectors of a wrong size */
export function runAggregationTask(task: AggregationTask): AggregationTaskResult {
	const steps = stepsOf(task);
	let step = steps.next();
	while (step.done !== true) step = steps.next(runPiece(step.value));
	return step.value;
}

/**
 * Runs a task on another thread, one piece at a time.
 * @param run runs a piece ({@link runPiece}), transferring its buffers both ways
 * @throws AlthingError `crypto.bad_length` for vectors of the wrong size
 */
export async function aggregateInPieces(
	task: AggregationTask,
	run: (piece: VectorPiece, transfer: ArrayBuffer[]) => Promise<PieceResult>,
): Promise<AggregationTaskResult> {
	if (task.kind === "unmask") task.spent?.forEach(releaseMemory);
	const steps = stepsOf(task);
	let step = steps.next();
	while (step.done !== true) step = steps.next(await run(step.value, buffersOf(step.value)));
	// Waiting for the garbage collector would keep several more inputs in memory.
	if (task.kind === "sum" || task.kind === "compare")
		for (const input of task.spent ?? []) releaseMemory(input);
	return step.value;
}

/** Yields the pieces of a task in turn, and receives the result of each. */
function* stepsOf(task: AggregationTask): Steps<AggregationTaskResult> {
	const { length, modulusBits } = task;
	switch (task.kind) {
		case "mask": {
			const { values, add, subtract, offset = 0 } = task;
			if (values instanceof Uint8Array) requirePacked(values, modulusBits, length);
			const masked = new Uint8Array(packedSize(length, modulusBits));
			for (const part of partsOf(task, 1)) {
				const some =
					values instanceof Uint8Array
						? { packed: packedParts([values], part) }
						: {
								packed: [],
								values: values.slice(
									wordCount(part.first, modulusBits),
									wordCount(part.first + part.count, modulusBits),
								),
							};
				yield* addTo(masked, { ...part, ...some, kind: "add", add, subtract, as: "packed" }, offset);
			}
			return { kind: "mask", ...(yield* digest(masked)) };
		}
		case "sum": {
			const { into, inputs } = task;
			for (const input of inputs) requirePacked(input, modulusBits, length);
			const total = into ?? new Uint8Array(packedSize(length, modulusBits));
			const summed = into === undefined ? inputs : [into, ...inputs];
			for (const part of partsOf(task, summed.length)) {
				const packed = packedParts(summed, part);
				yield* addTo(total, { ...part, kind: "add", packed, add: [], subtract: [], as: "packed" });
			}
			return { kind: "sum", packed: total };
		}
		case "digest":
			return { kind: "digest", ...(yield* digest(task.packed)) };
		case "project": {
			const rows = { kind: "ring", seed: task.seed } as const;
			const [projected] = yield* project(task, rows, { packed: [task.packed] });
			return { kind: "project", packed: packRing(projected as Uint32Array, modulusBits) };
		}
		case "signs":
			return yield* signs(task);
		case "proveNorm":
			return yield* normProof(task);
		case "verifyNorms":
			return { kind: "normsVerified", hold: answer(yield task, "verified").hold };
		case "compare":
			return { kind: "compare", matches: yield* matches(task) };
		case "unmask":
			return { kind: "unmask", sum: yield* unmask(task) };
	}
}

interface VectorPart {
	readonly modulusBits: ModulusBits;
	readonly first: number;
	readonly count: number;
}

/** Yields the slices that cover the first `coordinates`, rounded up to whole bytes. */
function* partsOf(
	{ length, modulusBits }: Ring,
	vectors: number,
	coordinates = length,
): Generator<VectorPart> {
	const size = coordinatesOfPiece(vectors);
	for (let first = 0; first < coordinates; first += size) {
		const end = Math.min(coordinates, first + size);
		yield { modulusBits, first, count: Math.min(length, Math.ceil(end / 8) * 8) - first };
	}
}

/**
 * Copies one slice of each vector into a single buffer. The allocator reuses one buffer, but would return
 * several to the system and then pay for new pages.
 */
function packedParts(vectors: readonly ByteParts[], { modulusBits, first, count }: VectorPart): Uint8Array[] {
	const start = (first * modulusBits) / 8;
	const sizeBytes = packedSize(count, modulusBits);
	const { buffer } = Buffer.allocUnsafeSlow(vectors.length * sizeBytes);
	return vectors.map((vector, i) => {
		const part = new Uint8Array(buffer, i * sizeBytes, sizeBytes);
		let at = -start;
		for (const held of bytePartsOf(vector)) {
			if (at < sizeBytes) part.set(held.subarray(Math.max(0, -at), sizeBytes - at), Math.max(0, at));
			at += held.length;
		}
		return part;
	});
}

/** Whoever assembled a vector from slices has checked their padding. @throws AlthingError `crypto.bad_length` */
function requireVector(vector: ByteParts, { length, modulusBits }: Ring): void {
	if (vector instanceof Uint8Array) requirePacked(vector, modulusBits, length);
	else if (sizeOf(vector) !== packedSize(length, modulusBits))
		throw new AlthingError("crypto.bad_length", `The slices do not form a vector of ${length} values.`);
}

function answer<Kind extends PieceResult["kind"]>(
	result: PieceResult,
	kind: Kind,
): Extract<PieceResult, { kind: Kind }> {
	if (result.kind !== kind) throw new Error(`a worker answered ${result.kind} where ${kind} was asked for`);
	return result as Extract<PieceResult, { kind: Kind }>;
}

/** Writes a piece's sum to its place in the total. @param offset of the total in the masks */
function* addTo(total: Uint8Array, piece: Extract<VectorPiece, { kind: "add" }>, offset = 0): Steps<void> {
	const { packed } = answer(yield { ...piece, first: offset + piece.first }, "packed");
	total.set(packed, (piece.first * piece.modulusBits) / 8);
	releaseBuffer(packed);
}

function* digest(whole: Uint8Array): Steps<{ readonly packed: Uint8Array; readonly hash: Uint8Array }> {
	const { packed, hash } = answer(yield { kind: "digest", packed: whole }, "digested");
	rememberHash(packed, hash);
	return { packed, hash };
}

/** Projects vectors (or their leading coordinates) and the masks expanded from keys. */
function* project(
	ring: Ring,
	rows: Rows,
	given: {
		readonly packed: readonly ByteParts[];
		readonly keys?: readonly Uint8Array[];
		readonly coordinates?: number;
	},
): Steps<Uint32Array[]> {
	const { length, modulusBits } = ring;
	const { packed, keys = [], coordinates = length } = given;
	for (const vector of packed) requireVector(vector, ring);
	let totals: Uint32Array[] = [];
	for (const part of partsOf(ring, packed.length + 1, coordinates)) {
		const { first, count } = part;
		const { projections } = answer(
			yield {
				...part,
				kind: "project",
				rows: partOfRows(rows, part),
				packed: packedParts(packed, part),
				keys,
				coordinates: Math.min(count, coordinates - first),
			},
			"projected",
		);
		if (first === 0) totals = [...projections];
		else
			for (const [i, total] of totals.entries()) addInto(total, projections[i] as Uint32Array, modulusBits);
	}
	for (const total of totals) reduce(total, modulusBits);
	return totals;
}

function partOfRows(rows: Rows, { first, count }: VectorPart): Rows {
	if (rows.kind !== "signs" || rows.direction === undefined) return rows;
	const { seed, values } = rows.direction;
	return { ...rows, direction: { seed, values: values.slice(first, first + count) } };
}

/**
 * Does for a narrow ring what {@link project} does with signs. A masked vector yields the projections of the unmasked one,
 * mod 2^32, under the pads of its masks. A mask yields its pad.
 */
function* projectNarrow(
	task: Ring & Pick<SignsTask, "seed" | "coordinates" | "unmasked">,
	basis: Uint8Array,
	vectors: readonly ByteParts[],
	masks: readonly SignedMask[],
): Steps<Uint32Array[]> {
	const { seed, coordinates, unmasked } = task;
	const pads = masks.map(({ key }) => derivePad(key, basis));
	const keysWith = (sign: 1 | -1) => masks.filter((mask) => mask.sign === sign).map(({ key }) => key);
	const removal = { kind: "projectUnmasked", seed, add: keysWith(-1), subtract: keysWith(1) } as const;

	const totals: Uint32Array[] = [];
	for (const vector of vectors) {
		requireVector(vector, task);
		const total = Uint32Array.from({ length: SIGN_PROJECTIONS }, (_, row) =>
			masks.reduce((sum, { sign }, i) => sum + sign * pads[i]![row]!, 0),
		);
		for (const part of partsOf(task, 1, coordinates)) {
			const some = {
				values: unmasked?.slice(part.first, part.first + part.count),
				packed: unmasked === undefined ? packedParts([vector], part) : [],
				coordinates: Math.min(part.count, coordinates - part.first),
			};
			const { projections } = answer(yield { ...part, ...some, ...removal }, "projected");
			addInto(total, projections[0] as Uint32Array, 32);
		}
		totals.push(total);
	}
	return [...totals, ...pads];
}

function* signs(task: SignsTask): Steps<AggregationTaskResult> {
	const { coordinates, committedOver: basis, vectors, keys, narrowSigns } = task;
	const { seed, direction } = task;
	const rows = { kind: "signs", seed, direction } as const;
	const signed = narrowSigns && keys.map((key, i) => ({ key, sign: narrowSigns[i] as 1 | -1 }));
	const projected = yield* signed === undefined
		? project(task, rows, { packed: vectors, keys, coordinates })
		: projectNarrow(task, basis as Uint8Array, vectors, signed);
	const ofKeys = projected.slice(vectors.length);
	const packed = (projections: Uint32Array) => packRing(projections, signed ? 32 : task.modulusBits);
	const result = { kind: "signs", vectors: projected.slice(0, vectors.length).map(packed) } as const;
	if (basis === undefined || keys.length === 0) return { ...result, keys: ofKeys.map(packed) };
	const masks = keys.map((key, i) => ({ key, projections: ofKeys[i] as Uint32Array }));
	return { ...result, keys: answer(yield { kind: "commit", basis, masks }, "committed").commitments };
}

function* normProof(task: Extract<AggregationTask, { kind: "proveNorm" }>): Steps<AggregationTaskResult> {
	const { seed, coordinates, packed, masks, isNarrow, normBound, author, basis, lengthClasses } = task;
	const modulusBits = isNarrow ? 32 : task.modulusBits;
	const given = { packed: [packed], keys: masks.map(({ key }) => key), coordinates };
	const [own, ...ofMasks] = yield* isNarrow
		? projectNarrow(task, basis, [packed], masks)
		: project(task, { kind: "signs", seed }, given);
	const input = packRing(own as Uint32Array, modulusBits);
	const projected = masks.map((mask, i) => ({ ...mask, projections: ofMasks[i] as Uint32Array }));
	const ring = { modulusBits, normBound };
	const { proof } = answer(
		yield { kind: "proveNorm", given: [ring, { author, basis, input }, projected, lengthClasses] },
		"proven",
	);
	return { kind: "normProven", input, ...proof };
}

function* matches(task: CompareTask): Steps<boolean> {
	const { packed, seed, projections, inputs, modulusBits } = task;
	if (projections.length === 0) return yield* isSum(task);

	const rows = { kind: "ring", seed } as const;
	const [actual, ...shown] = yield* project(task, rows, { packed: [packed, ...inputs] });
	const expected = new Uint32Array(wordCount(PROJECTIONS, modulusBits));
	for (const projection of projections)
		addInto(expected, unpackRing(projection, modulusBits, PROJECTIONS), modulusBits);
	for (const projection of shown) addInto(expected, projection, modulusBits);
	reduce(expected, modulusBits);
	return (actual as Uint32Array).every((value, k) => value === expected[k]);
}

/** Subtracting the inputs again is exact, and takes a fraction of the time of their projections. */
function* isSum(task: CompareTask): Steps<boolean> {
	const vectors = [task.packed, ...task.inputs];
	for (const vector of vectors) requireVector(vector, task);
	for (const part of partsOf(task, vectors.length))
		if (!answer(yield { ...part, kind: "check", packed: packedParts(vectors, part) }, "checked").isSum)
			return false;
	return true;
}

function* unmask(task: UnmaskTask): Steps<Uint32Array> {
	const { packed, masks, length, modulusBits } = task;
	requireVector(packed, task);
	const add: Uint8Array[] = [];
	const subtract = selfMaskKeys(masks);
	// The survivor added PRG(s) if it sorts first, and subtracted it otherwise.
	for (const { survivor, gone, key } of droppedMaskKeys(masks)) (survivor < gone ? subtract : add).push(key);
	const sum = new Uint32Array(wordCount(length, modulusBits));
	for (const part of partsOf(task, 1)) {
		const some = packedParts([packed], part);
		const { values } = answer(
			yield { ...part, kind: "add", packed: some, add, subtract, as: "values" },
			"values",
		);
		sum.set(values, wordCount(part.first, modulusBits));
		releaseMemory(values);
	}
	return sum;
}

/** Keys of the survivors' self masks, in the order of their seeds. */
export function selfMaskKeys({ sid, selfSeeds }: MaskRemoval): Uint8Array[] {
	return selfMaskKeysOf(sid, selfSeeds);
}

/** Yields the keys of the masks between survivors and dropped members. */
export function* droppedMaskKeys({
	sid,
	edges,
	secrets,
}: MaskRemoval): Generator<{ readonly survivor: PeerId; readonly gone: PeerId; readonly key: Uint8Array }> {
	for (const { survivor, gone, seed } of edges) yield { survivor, gone, key: seed };
	for (const { peer, secret, mates } of secrets) {
		for (const [survivor, key] of pairSeeds(sid, secret, peer, mates)) yield { survivor, gone: peer, key };
	}
}
