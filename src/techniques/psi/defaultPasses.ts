/**
 * Derives passes from the kinds of a job's fields, after Randall, Brown, Ferrante and Boyd 2019: every smallest set of
 * fields whose Fellegi-Sunter agreement weights reach a threshold is a candidate. The weights are fixed for each kind,
 * because estimating them would need both organizations' records.
 */
import type { KeyField } from "../../data/keys/fieldSchema.ts";
import { fieldNames } from "../../data/keys/passes.ts";

/** One way in which a field can agree. */
interface Level {
	/** Appended to the field's name in a pass. */
	readonly part: string;
	/** Two unrelated people agree this well with probability 2^-bits. */
	readonly bits: number;
	/** The assumed probability that two records of the same person agree at exactly this level. */
	readonly chance: number;
}

const whole = (bits: number, chance: number): Level => ({ part: "", bits, chance });
const nameLevels = (bits: number): Level[] => [
	{ part: ".initial", bits: 4, chance: 0.1 },
	{ part: ".sound", bits: bits - 1, chance: 0.07 },
	whole(bits, 0.67),
];

/** Weakest level first. Rounded from FEBRL datasets 1 to 3; kinds that could hold anything get little weight. */
const LEVELS: Readonly<Record<KeyField["kind"], readonly Level[]>> = {
	id: [whole(40, 0.9)],
	date: [whole(15, 0.9)],
	given_name: nameLevels(8),
	family_name: nameLevels(8),
	street: [whole(10, 0.6)],
	house_number: [whole(6, 0.8)],
	postcode: [whole(10, 0.83)],
	city: [whole(9, 0.72)],
	category: [whole(1, 0.94)],
	name: [whole(7, 0.74)],
	similar: [],
	text: [whole(7, 0.7)],
	digits: [whole(7, 0.85)],
};
/** Members of a household share these, so a pass needs a field of another kind. */
const HOUSEHOLD = new Set(["family_name", "street", "house_number", "postcode", "city", "category"]);
/** These largely determine each other, so each one after the first counts half. */
const LOCALITY = new Set(["street", "postcode", "city"]);

/** A pass links a record to a stranger with probability at most 2^-MARGIN_BITS, if the weights hold. */
const MARGIN_BITS = 10;
/**
 * The minimum weight of a pass. Small datasets are often local, so names and places identify people less well
 * than their weights suggest.
 */
const MIN_BITS = 23;
/** A pass that would find a smaller share of the true pairs is not worth its keys. */
const MIN_GAIN = 0.0002;
/** Beyond this many agreement patterns, parts of names are not considered. */
const MAX_PATTERNS = 2 ** 13;

/** An agreement pattern: how well each field agrees. */
interface Pattern {
	/** For each field, an index into its levels; -1 where it disagrees. */
	readonly levels: readonly number[];
	/** One bit for each level that is reached: a pattern satisfies a pass if it has all the pass's bits. */
	readonly mask: number;
	readonly chance: number;
}

/**
 * @param maximumRecords the public bound on both datasets: larger ones have more coincidences, and need stricter passes
 * @returns at most `maxPasses` passes, strongest first; the first one has all fields
 */
export function defaultPasses(
	fields: readonly KeyField[],
	maximumRecords: number,
	maxPasses: number,
): string[][] {
	const levels = levelsOf(fields);
	const patterns = patternsOf(levels);
	const bitsOf = (pattern: Pattern) => evidenceBits(fields, levels, pattern);
	const threshold = Math.max(MIN_BITS, Math.log2(maximumRecords) + MARGIN_BITS);
	const sufficient = patterns.filter((pattern) => bitsOf(pattern) >= threshold);
	const masks = new Set(sufficient.map(({ mask }) => mask));
	const smallest = sufficient.filter(({ mask }) => !withOneBitLess(mask).some((less) => masks.has(less)));
	const all = patterns.at(-1) as Pattern;
	const chosen = covering(smallest, sufficient, maxPasses - 1).filter((pattern) => pattern !== all);
	const names = fieldNames(fields);
	return [all, ...chosen.sort((a, b) => bitsOf(b) - bitsOf(a))].map((pattern) =>
		pattern.levels.flatMap((level, i) => (level < 0 ? [] : [`${names[i]}${levels[i]![level]!.part}`])),
	);
}

/**
 * The share of true pairs that agree in at least one pass, at the assumed error rates of each kind. A part without a rate
 * of its own, such as `date.year`, counts as the whole field, which lowers the estimate.
 */
export function expectedRecall(fields: readonly KeyField[], passes: readonly (readonly string[])[]): number {
	const levels = levelsOf(fields);
	const names = fieldNames(fields);
	const needed = passes.map((terms) =>
		terms.map((term) => {
			const field = names.indexOf(term.split(".")[0] as string);
			const level = levels[field]!.findIndex(({ part }) => `${names[field]}${part}` === term);
			return { field, level: level < 0 ? levels[field]!.length - 1 : level };
		}),
	);
	const isFound = (pattern: Pattern) =>
		needed.some((terms) => terms.every(({ field, level }) => pattern.levels[field]! >= level));
	return patternsOf(levels).reduce((recall, pattern) => recall + (isFound(pattern) ? pattern.chance : 0), 0);
}

function levelsOf(fields: readonly KeyField[]): (readonly Level[])[] {
	const levels = fields.map(({ kind }) => LEVELS[kind]);
	const patterns = levels.reduce((count, { length }) => count * (length + 1), 1);
	return patterns <= MAX_PATTERNS ? levels : levels.map((ofField) => ofField.slice(-1));
}

/**
 * Returns all agreement patterns, assuming independent errors in the fields. In the last pattern, every field
 * agrees.
 */
function patternsOf(levels: readonly (readonly Level[])[]): Pattern[] {
	let patterns: Pattern[] = [{ levels: [], mask: 0, chance: 1 }];
	for (const ofField of levels) {
		const chances = ofField.map(({ chance }) => chance);
		const disagrees = chances.reduce((left, chance) => left - chance, 1);
		patterns = patterns.flatMap((pattern) =>
			[disagrees, ...chances].map((chance, reached) => ({
				levels: [...pattern.levels, reached - 1],
				mask: (pattern.mask << ofField.length) | ((1 << reached) - 1),
				chance: pattern.chance * chance,
			})),
		);
	}
	return patterns;
}

/** Returns the weight of a pattern, or 0 if it cannot distinguish the members of a household. */
function evidenceBits(
	fields: readonly KeyField[],
	levels: readonly (readonly Level[])[],
	pattern: Pattern,
): number {
	const agreed = fields.flatMap(({ kind }, i) => {
		const level = levels[i]![pattern.levels[i]!];
		return level === undefined ? [] : [{ kind, ...level }];
	});
	if (agreed.every(({ kind, part }) => HOUSEHOLD.has(kind) || part === ".initial")) return 0;
	const sum = (some: readonly Level[]) => some.reduce((total, { bits }) => total + bits, 0);
	const local = agreed.filter(({ kind }) => LOCALITY.has(kind));
	return sum(agreed) - (sum(local) - Math.max(0, ...local.map(({ bits }) => bits))) / 2;
}

function withOneBitLess(mask: number): number[] {
	const masks: number[] = [];
	for (let rest = mask; rest > 0; rest &= rest - 1) masks.push(mask ^ (rest & -rest));
	return masks;
}

/** Greedy maximum coverage: each step takes the candidate that finds most of the pairs that are still missed. */
function covering(candidates: readonly Pattern[], patterns: readonly Pattern[], count: number): Pattern[] {
	const chosen: Pattern[] = [];
	let missed = patterns;
	while (chosen.length < count) {
		const gains = candidates.map(({ mask }) => {
			let gain = 0;
			for (const pattern of missed) if ((pattern.mask & mask) === mask) gain += pattern.chance;
			return gain;
		});
		const most = Math.max(0, ...gains);
		if (most < MIN_GAIN) break;
		const best = candidates[gains.indexOf(most)] as Pattern;
		chosen.push(best);
		missed = missed.filter(({ mask }) => (mask & best.mask) !== best.mask);
	}
	return chosen;
}
