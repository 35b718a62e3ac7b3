/** The disclosure rules on counts: DataSHIELD's (dsBase 6.3), with the study's smallest cell. With persons, they count persons. */
import { AlthingError } from "../../../../crypto/error.ts";
import { listText } from "../../../jobs/results/methods.ts";
import type { Bounds, Design, DesignFactor, Frame } from "../formula/types.ts";

const MAX_PARAMETERS_PER_100_UNITS = 33;
const MAX_NAMED_LEVELS = 5;

/** A column of a frame: a term, the response, the offset or the weights. */
export interface Variable {
	readonly name: string;
	readonly bounds: Bounds;
	readonly isIndicator: boolean;
	at(frame: Frame, row: number): number;
}

/** A partition of the rows. No part may hold only a few units. */
export interface Partition {
	readonly subject: string;
	readonly parts: number;
	/** What is wrong if a part is small, and what to do. */
	reason(smallestCell: number): string;
	/** Returns -1 for a row that is in no part. */
	partOf(frame: Frame, row: number): number;
}

export function isSmall(count: number, smallestCell: number): boolean {
	return count > 0 && count < smallestCell;
}

/** Returns the fewest units that several cells can have together. A person may be in all of them. */
export function unitsTogether(cells: readonly number[], hasPersons: boolean): number {
	return cells.reduce((all, units) => (hasPersons ? Math.max(all, units) : all + units), 0);
}

/** @param subject the term or column at fault */
export function disclosive(reason: string, subject?: string): AlthingError {
	return new AlthingError("study.disclosive", reason, subject === undefined ? {} : { subject });
}

/** Returns the number of units that have a row in each part. */
export function unitsByPart<Rows extends Pick<Frame, "unitStarts">>(
	frame: Rows,
	{ parts, partOf }: { readonly parts: number; partOf(frame: Rows, row: number): number },
): Float64Array {
	const counts = new Float64Array(parts);
	const lastUnit = new Int32Array(parts).fill(-1);
	for (let unit = 0; unit + 1 < frame.unitStarts.length; unit++)
		for (let row = frame.unitStarts[unit]!; row < frame.unitStarts[unit + 1]!; row++) {
			const part = partOf(frame, row);
			if (part < 0 || lastUnit[part] === unit) continue;
			lastUnit[part] = unit;
			counts[part]!++;
		}
	return counts;
}

/** Returns each factor's levels, in the design's order, and then the cells of each interaction of factors. */
export function factorPartitions({ factors, terms }: Design): Partition[] {
	const crossed = terms
		.map(({ levels }) => levels.map(({ factor }) => factor))
		.filter((set) => set.length > 1);
	const sets = [...factors.map((_, f) => [f]), ...new Map(crossed.map((set) => [set.join(), set])).values()];
	return sets.map((set) => {
		const subject = set.map((f) => factors[f]!.name).join(":");
		const [part, remedy] =
			set.length === 1 ? ["level", "remove the term"] : ["combination of levels", "remove the interaction"];
		return {
			subject,
			parts: set.reduce((cells, f) => cells * factors[f]!.levels.length, 1),
			reason: (smallestCell) =>
				`A ${part} of "${subject}" has fewer than ${smallestCell} records or persons. Merge levels, exclude the rare ones with \`where\`, or ${remedy}.`,
			partOf: (frame, row) =>
				set.reduce((cell, f) => cell * factors[f]!.levels.length + frame.levels[f]![row]!, 0),
		};
	});
}

/** Names the rare levels of a factor, whose counts the participants have seen. */
export function rareLevelsReason(
	{ name, levels }: DesignFactor,
	units: Float64Array,
	smallestCell: number,
): string {
	const rare = levels.filter((_, level) => isSmall(units[level]!, smallestCell)).map((level) => `"${level}"`);
	const listed = listText(
		rare.length > MAX_NAMED_LEVELS ? [...rare.slice(0, MAX_NAMED_LEVELS), "others"] : rare,
	);
	const [subject, them] =
		rare.length === 1
			? [`The level ${listed} of "${name}" has`, "it"]
			: [`The levels ${listed} of "${name}" each have`, "them"];
	return `${subject} fewer than ${smallestCell} records or persons. Exclude ${them} with \`where\`, or merge levels in a derived column or with a comparison, as in I(grade >= 2).`;
}

/** Its first part holds the rows in which the variable is not 0. An indicator's second part holds the others. */
export function nonzeroPartition({ name, isIndicator, at }: Variable): Partition {
	return {
		subject: name,
		parts: isIndicator ? 2 : 1,
		reason: (smallestCell) => rareValueReason(name, smallestCell),
		partOf: (frame, row) => (at(frame, row) !== 0 ? 0 : isIndicator ? 1 : -1),
	};
}

export function rareValueReason(name: string, smallestCell: number): string {
	return `"${name}" has the same value for all but fewer than ${smallestCell} records or persons, so the sums would reveal them. Leave it out, or widen the cohort.`;
}

export function refuseFewUnits(units: number, smallestCell: number): void {
	if (units >= smallestCell) return;
	throw disclosive(
		`Fewer than ${smallestCell} records or persons have a value in every column of the model. Widen the cohort, or remove columns with many missing values.`,
	);
}

export function refuseManyParameters(parameters: number, units: number): void {
	if (100 * parameters <= MAX_PARAMETERS_PER_100_UNITS * units) return;
	throw disclosive(
		`The model has more than ${MAX_PARAMETERS_PER_100_UNITS / 100} parameters per record or person, so its sums could reveal them. Remove terms, or widen the cohort.`,
	);
}
