/** Finds values of which some linear combination is nearly zero in all units but one. Its sum is then that unit's. */
import { distinctBy } from "../contract/lists.ts";
import type { Census } from "./census.ts";
import { isAlreadyRevealed } from "./differences.ts";
import type { Finding } from "./findings.ts";
import {
	dropRareCells,
	type Group,
	isNumber,
	isSummedIn,
	listGroups,
	listPartsWith,
	readGroup,
	readsGroup,
	shareSource,
} from "./groups.ts";
import { MAX_MATRIX_BYTES, requireRoom, unfinished } from "./limits.ts";
import type { Part, Value } from "./parts.ts";
import type { Passes } from "./records.ts";
import { describePart } from "./sentences.ts";
import type { Slice } from "./slice.ts";
import { Span } from "./span.ts";
import { areLevelsOfOneMerge, isRegistered, nameValue } from "./values.ts";

export const HIGH_LEVERAGE = 0.98;
/** A study has many groups, some of them small, so ordinary outliers reach the lower threshold in one of them. */
const HIGH_GROUP_LEVERAGE = 0.999;
/** A group needs this many more units than it has values, or else high leverages are chance. */
const MIN_SPARE_UNITS = 6;
/** A unit does not count if the leading values alone give it this leverage. */
const EXPOSED_LEVERAGE = 0.9;
/** A registered number with so narrow a range is a code or a score, whose values are levels. */
const MAX_CODE_RANGE = 10;
/** Among so few units, ordinary models single out now one and now another. */
const MAX_CROWDED_UNITS = 40;
/** What a narrow matrix takes beside its numbers. */
const MATRIX_OVERHEAD_BYTES = 1024;

/** Values over the rows of one part, after an intercept. */
interface Matrix {
	readonly part: Part;
	/** Present if it has only the rows of this group. */
	readonly group?: Group;
	/** First those that cannot be a finding: registered levels, which the guards count, and other jobs' values. */
	readonly values: readonly Value[];
	readonly leading: number;
	/** The memory for its span and that span's basis. */
	readonly sizeBytes: number;
}

type LeverageFinding = Finding & { readonly values: readonly Value[]; readonly group?: Group };

/** @throws AlthingError `study.trial_unfinished`, also if values overflow */
export function* findLeverages(census: Census): Passes<LeverageFinding[]> {
	const findings: LeverageFinding[][] = [];
	// A long history widens every matrix, which then takes more passes and not more memory.
	for (const rest = matricesOf(census); rest.length > 0;) {
		let count = 0;
		for (let room = MAX_MATRIX_BYTES; count < rest.length && rest[count]!.sizeBytes <= room; count++)
			room -= rest[count]!.sizeBytes;
		findings.push(yield* findIn(rest.splice(0, count), census));
	}
	const all = findings.flat();
	const grouped = all.flatMap(({ group, ...finding }) => (group ? { ...finding, group } : []));
	return [...all.filter(({ group }) => !group), ...(yield* dropRareCells(grouped, census))];
}

function* findIn(matrices: readonly Matrix[], census: Census): Passes<LeverageFinding[]> {
	const spans = matrices.map(({ values }) => new Span(1 + values.length, census.requireTime));
	const units = matrices.map(() => 0);
	yield (slice) => {
		for (const [at, matrix] of matrices.entries())
			visitUnits(matrix, slice, (vector) => {
				units[at]!++;
				spans[at]!.add(vector);
			});
	};

	const measures = matrices.map(({ leading }, at) => spans[at]!.leverages(1 + leading));
	const findings: LeverageFinding[] = [];
	yield (slice) => {
		for (const [at, matrix] of matrices.entries()) {
			const { part, group } = matrix;
			if (group && units[at]! < matrix.values.length + MIN_SPARE_UNITS) continue;
			const threshold = group ? HIGH_GROUP_LEVERAGE : HIGH_LEVERAGE;
			visitUnits(matrix, slice, (vector, tag) => {
				const { leverage, leading, involved } = measures[at]!(vector);
				if (Number.isNaN(leverage))
					throw unfinished(`the values of ${describePart(part.name)} are too large`);
				if (leverage <= threshold || leading >= EXPOSED_LEVERAGE) return;
				const values = involved().map((column) => matrix.values[column - 1]!);
				if (areLevelsOfOneMerge(values)) return;
				if (group === undefined) findings.push(findingOf(census, part, values, tag));
				else if (values.some((value) => isChosenNumber(value, census)))
					findings.push(describeInGroup(census, group, values, tag));
			});
		}
	};
	return findings.filter((one) => !isAlreadyRevealed(one, [one]));
}

function matricesOf(census: Census): Matrix[] {
	const own = census.parts.filter((part) => part.isNew && census.sizeOf(part).units > census.few);
	// With the study alone too, or else another job that singles out a unit would hide that this one does.
	const scopes = own.flatMap((part) => [own, census.parts].map((parts) => ({ part, parts })));

	const matrices = new Map<string, Matrix>();
	let ownBytes = 0;
	for (const { part, parts } of scopes) {
		census.requireTime();
		const covering = parts.filter((other) => census.isCoveredBy(part, other));
		for (const matrix of listGroupMatrices(part, covering, census)) {
			const { values, leading, group } = matrix;
			const key = [census.sizeOf(part).rowsPrint, keyOf(values), leading, group.key].join();
			if (!matrices.has(key)) matrices.set(key, matrix);
			requireRoom(Math.max(matrix.sizeBytes, matrices.size * MATRIX_OVERHEAD_BYTES));
		}

		const { values, leading } = columnsOf(part, covering, census);
		const key = census.sizeOf(part).rowsPrint + keyOf(values);
		if (values.length === leading || matrices.has(key)) continue;

		const sizeBytes = countMatrixBytes(values);
		if (parts === own) ownBytes += sizeBytes;
		requireRoom(Math.max(sizeBytes, ownBytes));
		matrices.set(key, { part, values, leading, sizeBytes });
	}
	return [...matrices.values()];
}

function countMatrixBytes({ length }: readonly Value[]): number {
	return 2 * Float64Array.BYTES_PER_ELEMENT * (1 + length) ** 2;
}

/**
 * Returns a matrix for each group and each numeric expression. It has only the values that share a column with the
 * expression, so it is narrow, and only those of the parts that may have the group too.
 */
function listGroupMatrices(part: Part, covering: readonly Part[], census: Census): Required<Matrix>[] {
	if (!covering.some(({ values }) => values.some((value) => isChosenNumber(value, census)))) return [];

	return listGroups(part, census).flatMap((group) => {
		census.requireTime();
		const summed = distinctBy(
			[part, ...covering.filter((other) => readsGroup(other, group))].flatMap(({ values }) => values),
			({ key }) => key,
		).filter(
			(value) =>
				isSummedIn(group, value) &&
				!value.isReference &&
				(isNumber(value, census) || (value.groups.length > 0 && value.role !== "outcome")),
		);
		return summed
			.filter((value) => isChosenNumber(value, census))
			.flatMap((chosen) => {
				const related = summed.filter((value) => value === chosen || shareSource(value, chosen));
				// An earlier job's expression is a finding only together with a number that this study adds.
				const own = related.filter((value) =>
					chosen.part.isNew
						? value.part.isNew && isChosenNumber(value, census)
						: value.part === part && isNumber(value, census),
				);
				if (!own.some((value) => value.part === part)) return [];
				const values = [...related.filter((value) => !own.includes(value)), ...own];
				return {
					part,
					group,
					values,
					leading: values.length - own.length,
					sizeBytes: countMatrixBytes(values),
				};
			});
	});
}

function isChosenNumber(value: Value, census: Census): boolean {
	return !isRegistered(value) && isNumber(value, census);
}

/** Joins a part's values with the expressions of the parts that cover its rows, and with the columns that those read. */
function columnsOf(
	part: Part,
	covering: readonly Part[],
	census: Census,
): Pick<Matrix, "values" | "leading"> {
	const computing = covering.filter(({ values }) => !values.every(isRegistered));
	const read = new Set(computing.flatMap(({ sources }) => [...sources]));
	const related = covering.flatMap(({ values }) =>
		values.filter((value) => !isRegistered(value) || read.has(value.registered!.name)),
	);

	// Beside the whole follow-up, a horizon would isolate a single late event. The near copies judge that.
	const values = distinctBy([...part.values, ...related], ({ key }) => key).filter(
		({ cut, isReference }) => !cut && !isReference,
	);
	const leading = values.filter((value) => !value.part.isNew || isRegisteredLevel(value, census));
	return { values: [...new Set([...leading, ...values])], leading: leading.length };
}

function findingOf(census: Census, part: Part, values: readonly Value[], tag: number): LeverageFinding {
	// Where there is room for it to stand out, an expression that singles out a unit may be aimed at it.
	const { eligibleUnits, eligibleUnitsPrint } = census.sizeOf(part);
	const isPlain = values.every(isRegistered);
	const isOfAnyUnit = eligibleUnits <= MAX_CROWDED_UNITS && (isPlain || eligibleUnits < census.smallestCell);
	return {
		values,
		sides: [census.partsLike(part), ...values.map((value) => census.partsWith(value))],
		units: 1,
		chosen: [tag],
		facts: {
			code: "high_leverage",
			units: census.countUnits(1),
			values: values.map(nameValue),
			threshold: HIGH_LEVERAGE,
			crowded: isOfAnyUnit ? census.countUnits(eligibleUnits) : undefined,
		},
		topic: keyOf(values),
		origin: `${isOfAnyUnit ? "any" : "one"} of ${eligibleUnitsPrint}`,
		isOfAnyUnit,
	};
}

function describeInGroup(
	census: Census,
	group: Group,
	values: readonly Value[],
	tag: number,
): LeverageFinding {
	const units = census.countUnits(1);
	const sides = values.map((value) => census.partsWith(value).filter((part) => readsGroup(part, group)));
	return {
		group,
		values,
		sides: [listPartsWith(group, census), ...sides],
		units: 1,
		chosen: [tag],
		facts: {
			code: "within_group",
			units,
			group: group.levels.map(({ value }) => value.name),
			finding: {
				code: "high_leverage",
				units,
				values: values.map(nameValue),
				threshold: HIGH_GROUP_LEVERAGE,
				crowded: undefined,
			},
		},
		topic: keyOf(values),
		origin: `one of ${census.sizeOf(group.part).eligibleUnitsPrint}`,
	};
}

function keyOf(values: readonly Value[]): string {
	return values
		.map(({ key }) => key)
		.sort()
		.join();
}

function isRegisteredLevel({ registered, mergeKey, groups, part, index }: Value, census: Census): boolean {
	if (registered === undefined || mergeKey !== undefined) return false;
	if (groups.length > 0 || !("bounds" in registered)) return true;
	const isNarrow = registered.bounds[1] - registered.bounds[0] <= MAX_CODE_RANGE;
	return isNarrow && !census.sizeOf(part).values[index]!.isFarOutside;
}

/** Visits each unit's sums over its rows in the part, in one array that the next unit overwrites. */
function visitUnits(
	{ part, group, values }: Matrix,
	slice: Slice,
	visit: (vector: Float64Array, tag: number) => void,
): void {
	const { unitStarts, unitTags } = slice;
	const isIn = readGroup(group ?? { part, levels: [] }, slice);
	const columns = values.map(({ part, index }) => slice.read(part).values[index]!);
	const sets = values.map(({ part }) => slice.read(part).isIn);
	const vector = new Float64Array(1 + columns.length);
	for (let unit = 0; unit + 1 < unitStarts.length; unit++) {
		for (let row = unitStarts[unit]!; row < unitStarts[unit + 1]!; row++) {
			if (!isIn(row)) continue;
			vector[0]!++;
			// A row that another part drops adds nothing to that part's sums.
			for (let j = 0; j < columns.length; j++) if (sets[j]![row] === 1) vector[1 + j]! += columns[j]![row]!;
		}
		if (vector[0] === 0) continue;
		visit(vector, unitTags[unit]!);
		vector.fill(0);
	}
}
