/**
 * Adds certified cohort sums along a tree. Each addition lists the hashes of its parts and total, and 128
 * projections of each under a seed derived from those hashes. A member that holds one part and the total can
 * check the addition. The root is proven only if every cohort checks the same additions at its own index.
 */
import { encodeCanonical, equalBytes } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { isPacked, packRing, unpackedSum, unpackRing } from "#crypto/masking/ringPacking.ts";
import { PROJECTIONS, projectRing } from "#crypto/masking/ringProjection.ts";
import { hashFields } from "#crypto/primitives/hash.ts";

const DOMAIN = "althing/hierarchy/1";

/** The maximum number of parts in one addition. */
export const FAN_IN = 16;

/** Identifies a sum within the tree. */
export interface SumName {
	/** Hash of the packed vector. */
	readonly sumHash: Uint8Array;
	/** The number of contributors in all cohorts below this sum. */
	readonly survivors: number;
}

/** One addition. */
export interface Addition {
	readonly parts: readonly SumName[];
	readonly total: SumName;
	/** Packed projections of each part and of the total. */
	readonly partProjections: readonly Uint8Array[];
	readonly totalProjection: Uint8Array;
}

interface Shape {
	readonly length: number;
	readonly modulusBits: number;
}

/** A packed vector and its index among the sums that are added. */
interface OwnPart {
	readonly index: number;
	readonly packed: Uint8Array;
}

/** The hash of a sum. @param packed see crypto/masking/ringPacking.ts */
export function sumHashOf(packed: Uint8Array): Uint8Array {
	return hashFields(`${DOMAIN}/sum`, packed);
}

/** Identifies a sum by its hash and its number of contributors. */
export function nameOf(packed: Uint8Array, survivors: number): SumName {
	return { sumHash: sumHashOf(packed), survivors };
}

/**
 * Adds certified sums.
 * @param parts 1 to {@link FAN_IN} packed sums
 * @throws AlthingError `hierarchy.bad_parts` if there are too many parts, or one is not a valid vector
 */
export function add(
	parts: readonly { readonly packed: Uint8Array; readonly survivors: number }[],
	{ length, modulusBits }: Shape,
): { readonly addition: Addition; readonly packed: Uint8Array } {
	if (
		parts.length < 1 ||
		parts.length > FAN_IN ||
		!parts.every(({ packed }) => isPacked(packed, modulusBits, length))
	)
		throw new AlthingError(
			"hierarchy.bad_parts",
			`An addition requires 1 to ${FAN_IN} packed vectors of ${length} values.`,
		);
	const vectors = parts.map(({ packed }) => unpackRing(packed, modulusBits, length));
	const sum = unpackedSum({ packed: parts.map(({ packed }) => packed) }, modulusBits, length);
	const packed = packRing(sum, modulusBits);
	const names = parts.map((part) => nameOf(part.packed, part.survivors));
	const total = nameOf(
		packed,
		parts.reduce((all, { survivors }) => all + survivors, 0),
	);
	const seed = additionSeed(names, total);
	const project = (vector: Uint32Array) => packRing(projectRing(seed, vector, modulusBits), modulusBits);
	return {
		packed,
		addition: {
			parts: names,
			total,
			partProjections: vectors.map(project),
			totalProjection: project(sum),
		},
	};
}

/** Derives the seed of an addition, which is unknown until every part and the total are fixed. */
function additionSeed(parts: readonly SumName[], total: SumName): Uint8Array {
	return hashFields(
		`${DOMAIN}/addition`,
		...[...parts, total].map(({ sumHash, survivors }) => encodeCanonical([sumHash, survivors])),
	);
}

/**
 * Checks an addition from the viewpoint of a member that holds one of its parts and the total.
 * @param own the part and its index. Two parts may be equal, so a lookup by hash could leave one unchecked.
 * @returns the flaw, or undefined. If no holder of any part finds a flaw, the total is the sum of the parts,
 *   except with probability 2^-128.
 */
export function additionFlaw(
	addition: Addition,
	own: OwnPart,
	totalPacked: Uint8Array,
	{ length, modulusBits }: Shape,
): string | undefined {
	const { parts, total, partProjections, totalProjection } = addition;
	if (parts.length < 1 || parts.length > FAN_IN || partProjections.length !== parts.length)
		return "it has the wrong number of parts";
	if (![...partProjections, totalProjection].every((one) => isPacked(one, modulusBits, PROJECTIONS)))
		return "a projection is unreadable";
	if (![own.packed, totalPacked].every((one) => isPacked(one, modulusBits, length)))
		return "a vector is unreadable";
	const named = parts[own.index];
	if (named === undefined || !equalBytes(named.sumHash, sumHashOf(own.packed)))
		return "this cohort's part is not in it";
	if (!equalBytes(total.sumHash, sumHashOf(totalPacked))) return "its total is another vector";
	if (total.survivors !== parts.reduce((all, { survivors }) => all + survivors, 0))
		return "its contributor count is wrong";
	const seed = additionSeed(parts, total);
	const projected = (packed: Uint8Array) =>
		packRing(projectRing(seed, unpackRing(packed, modulusBits, length), modulusBits), modulusBits);
	if (!equalBytes(projected(own.packed), partProjections[own.index] as Uint8Array))
		return "the projections of this cohort's part are wrong";
	if (!equalBytes(projected(totalPacked), totalProjection)) return "the total's projections are wrong";
	const expected = unpackedSum({ packed: partProjections }, modulusBits, PROJECTIONS);
	return equalBytes(packRing(expected, modulusBits), totalProjection) ? undefined : "its parts do not add up";
}

/** The additions from one cohort's sum up to the root, each with its total, lowest first. */
export type Path = readonly { readonly addition: Addition; readonly packed: Uint8Array }[];

/** All additions on these paths, level by level from the cohorts up, and in the cohorts' order within a level. */
export function additionsOn(paths: readonly Path[]): Addition[] {
	const levels = (paths[0] ?? []).map((_, level) => paths.flatMap((path) => path[level]?.addition ?? []));
	return [...new Set(levels.flat())];
}

/** The hash of a tree's additions, which covers their projections and the root's hash. */
export function additionsHashOf(additions: readonly Addition[]): Uint8Array {
	return hashFields(`${DOMAIN}/additions`, ...additions.map((one) => encodeCanonical(one as never)));
}

/**
 * Checks a tree on behalf of one cohort. The additions must form exactly the tree over the named sums, and
 * the vectors on the cohort's path to the root must match.
 * @param tree the cohorts' sums in order, and all additions as {@link additionsOn} lists them
 * @param totals the packed total of each addition on the path, lowest first
 * @returns the flaw, or undefined
 */
export function treeFlaw(
	tree: { readonly sums: readonly SumName[]; readonly additions: readonly Addition[] },
	cohortSum: OwnPart,
	totals: readonly Uint8Array[],
	shape: Shape,
): string | undefined {
	const remaining = [...tree.additions];
	let [parts, own] = [tree.sums, cohortSum];
	for (const [level, total] of totals.entries()) {
		if (level > 0 && parts.length === 1) return "it continues above its root";
		const at = `at level ${level + 1} of the tree`;
		const count = Math.ceil(parts.length / FAN_IN);
		const additions = remaining.splice(0, count);
		const index = Math.floor(own.index / FAN_IN);
		const addition = additions[index];
		const isOverParts = (one: Addition, i: number) =>
			areSameSums(one.parts, parts.slice(i * FAN_IN, (i + 1) * FAN_IN));
		if (addition === undefined || additions.length < count || !additions.every(isOverParts))
			return `${at}: its parts are not the sums below it`;
		const flaw = additionFlaw(addition, { index: own.index % FAN_IN, packed: own.packed }, total, shape);
		if (flaw !== undefined) return `${at}: ${flaw}`;
		[parts, own] = [additions.map((one) => one.total), { index, packed: total }];
	}
	if (totals.length === 0 || parts.length > 1) return "there is no path to the root";
	return remaining.length > 0 ? "it has additions outside the tree" : undefined;
}

function areSameSums(a: readonly SumName[], b: readonly SumName[]): boolean {
	return (
		a.length === b.length &&
		a.every((one, i) => one.survivors === b[i]?.survivors && equalBytes(one.sumHash, b[i].sumHash))
	);
}

/**
 * Builds the whole tree over certified cohort sums, adding {@link FAN_IN} at a time.
 * @returns the root's vector and each cohort's path, in the order given
 */
export function combine(
	sums: readonly { readonly packed: Uint8Array; readonly survivors: number }[],
	shape: Shape,
): { readonly packed: Uint8Array; readonly survivors: number; readonly paths: readonly Path[] } {
	const paths: { addition: Addition; packed: Uint8Array }[][] = sums.map(() => []);
	let level = sums.map((sum, index) => ({ ...sum, below: [index] }));
	do {
		const next: typeof level = [];
		for (let first = 0; first < level.length; first += FAN_IN) {
			const parts = level.slice(first, first + FAN_IN);
			const { addition, packed } = add(parts, shape);
			const below = parts.flatMap((part) => part.below);
			for (const index of below) paths[index]?.push({ addition, packed });
			next.push({ packed, survivors: addition.total.survivors, below });
		}
		level = next;
	} while (level.length > 1);
	const [root] = level;
	if (root === undefined) throw new AlthingError("hierarchy.bad_parts", "No cohort has a certified sum.");
	return { packed: root.packed, survivors: root.survivors, paths };
}
