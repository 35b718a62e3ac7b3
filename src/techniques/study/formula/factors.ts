/** A factor, and the ways to reorder, drop, rename and merge its levels. */
import { refuseJob } from "../contract/addedKeys.ts";
import type { Expression } from "../contract/modelTerms.ts";
import type { StudyColumn } from "../contract/table.ts";
import { type Grouping, refuseUnknown } from "./columns.ts";
import { levelIndex } from "./numbers.ts";

export interface Factor extends Grouping {
	/** The column whose values are the levels, if there is one. */
	readonly column?: StudyColumn;
	/** The name of the column of whose levels each level is a union, if there is one. */
	readonly base?: string | undefined;
	/** Whether the job chose the first level as the reference. */
	readonly isChosen?: boolean;
	/** With a chosen reference, the levels in the order that they had before. */
	readonly order?: readonly string[];
	readonly isSite?: boolean;
	/** Present if the levels stand for the values 0 and 1 of a calculation. */
	readonly expression?: Expression;
	/** Present if the factor is recoded. It computes the index of a row's level. */
	readonly code?: Expression;
}

/** Returns the calculation of the index of a row's level. */
export function describeCode({ name, column, levels, expression, code }: Factor): Expression {
	if (code !== undefined) return code;
	if (expression === undefined) return { column: column?.name ?? name, levels };
	const indexOf = (...names: string[]) => levels.findIndex((level) => names.includes(level));
	return describeLookup(expression, [indexOf("0", "FALSE"), indexOf("1", "TRUE")]);
}

/** @param indices for each value of `code`, the new one, or -1 to make it missing */
function describeLookup(code: Expression, indices: readonly number[]): Expression {
	if (indices.every((index, old) => index === old)) return code;
	if (typeof code === "number" && indices[code]! >= 0) return indices[code]!;
	if (typeof code === "number" || !("call" in code) || code.call !== "lookup")
		return { call: "lookup", of: [code, ...indices] };
	const [inner, ...earlier] = code.of;
	return { call: "lookup", of: [inner!, ...earlier.map((index) => indices[index as number] ?? -1)] };
}

function lookUp({ values }: Factor, indices: readonly number[]): Factor["values"] {
	const table = indices.map((index) => (index < 0 ? Number.NaN : index));
	return (rows) => values(rows).map((level) => table[level] ?? Number.NaN);
}

/** Keeps the given levels, in the given order. The others become missing. */
export function withLevels<Kind extends Factor>(factor: Kind, kept: readonly number[]): Kind {
	const indices = factor.levels.map((_, level) => kept.indexOf(level));
	return {
		...factor,
		levels: kept.map((level) => factor.levels[level]!),
		values: lookUp(factor, indices),
		...(factor.code !== undefined && { code: describeLookup(factor.code, indices) }),
	};
}

/**
 * Renames a factor's levels. Those with one name are merged.
 * @param labels for each level, its new name, or undefined to make it missing
 * @param levels the new names in their order. By default, that is the order in which they first appear
 */
export function relabel(
	factor: Factor,
	labels: readonly (string | undefined)[],
	levels = [...new Set(labels)].filter((label) => label !== undefined),
): Factor {
	const indices = labels.map((label) => (label === undefined ? -1 : levels.indexOf(label)));
	const code = describeLookup(describeCode(factor), indices);
	return { name: factor.name, base: factor.base, levels, values: lookUp(factor, indices), code };
}

/** Gives the levels of each group one name, such as `III + IV`. */
export function mergeLevels(factor: Factor, groups: readonly (readonly string[])[]): Factor {
	const labels = factor.levels.map(
		(level) => groups.find((one) => one.includes(level))?.join(" + ") ?? level,
	);
	return { ...relabel(factor, labels), ...(factor.isChosen && { isChosen: true }) };
}

/** @throws AlthingError `job.invalid` if the factor has no such level */
export function findLevel({ name, column, levels, isChosen }: Factor, level: string): number {
	// The words for yes and no stand for the levels in their own order.
	const index = levelIndex(isChosen && column?.kind === "yes-no" ? undefined : column, levels, level);
	if (index >= 0) return index;
	throw refuseUnknown(`"${column?.name ?? name}" has no level "${level}".`, level, levels);
}

/** @throws AlthingError `job.invalid` */
export function withReference<Kind extends Factor>(factor: Kind, level: string): Kind {
	const { name, column, levels } = factor;
	if (factor.isChosen)
		throw refuseJob(`The reference of "${column?.name ?? name}" is specified twice. Specify it only once.`);
	const index = findLevel(factor, level);
	return {
		...withLevels(factor, [index, ...[...levels.keys()].filter((one) => one !== index)]),
		isChosen: true,
		order: levels,
	};
}

/** Undoes the choice of a reference. */
export function restoreOrder<Kind extends Factor>(factor: Kind): Kind {
	const indices = factor.order?.map((level) => factor.levels.indexOf(level));
	return indices === undefined
		? factor
		: withLevels(
				factor,
				indices.filter((index) => index >= 0),
			);
}
