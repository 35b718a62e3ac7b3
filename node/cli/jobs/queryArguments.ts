/** Converts the command-line options of a query into its specification. */
import { AlthingError } from "../../../crypto/error.ts";

export interface QueryOptions {
	readonly column?: string;
	readonly bounds?: string;
	readonly by?: readonly string[];
	readonly where?: readonly string[];
	readonly fractions?: string;
	readonly top?: number;
	readonly levels?: number;
	readonly maximumRecords?: number;
	readonly epsilon: number;
	readonly delta?: number;
}

/** Whether a column holds classes, which are named by text, rather than numbers. */
export type HoldsClasses = (column: string) => boolean;

/**
 * Builds the specification for `query.ask` or a query job. The node checks whether it fits the kind of query.
 * @throws AlthingError `usage.invalid` for a malformed dimension, condition or list
 */
export function querySpecOf(
	kind: string,
	options: QueryOptions,
	holdsClasses: HoldsClasses,
): Record<string, unknown> {
	const { column, bounds, by, where, fractions, top, levels, maximumRecords, epsilon, delta } = options;
	const dimensions = by?.map((text) => dimensionOf(text, holdsClasses));
	return {
		kind,
		...(column === undefined ? {} : { column }),
		...(bounds === undefined ? {} : { bounds: numbersOf(bounds, "--bounds") }),
		...(dimensions === undefined
			? {}
			: { by: kind === "contingencyTable" ? dimensions : onlyOne(dimensions) }),
		...(fractions === undefined ? {} : { fractions: numbersOf(fractions, "--fractions") }),
		...(top === undefined ? {} : { k: top }),
		...(levels === undefined ? {} : { levels }),
		...(maximumRecords === undefined ? {} : { maximumRecordsPerSite: maximumRecords }),
		...(where === undefined ? {} : { where: where.map((text) => conditionOf(text, holdsClasses)) }),
		privacy: { epsilon, ...(delta === undefined ? {} : { delta }) },
	};
}

/**
 * Refuses a second dimension. Dropping it silently would charge the user for a different answer than they
 * wanted.
 */
function onlyOne<T>(dimensions: readonly T[]): T | undefined {
	if (dimensions.length <= 1) return dimensions[0];
	throw new AlthingError(
		"usage.invalid",
		`--by was given ${dimensions.length} times, but only contingencyTable supports several dimensions.`,
		{ option: "--by" },
	);
}

/** Parses `column=a,b,c` as categories, or `column:0,10,20` as bin edges. */
export function dimensionOf(text: string, holdsClasses: HoldsClasses): Record<string, unknown> {
	const [, column = "", sign, list = ""] = /^([^=:]+)([=:])(.+)$/.exec(text) ?? [];
	if (sign === ":") return { column, edges: numbersOf(list, "--by") };
	if (sign === "=")
		return { column, categories: list.split(",").map((one) => categoryOf(one, column, holdsClasses)) };
	throw badOption("--by", text, "column=value,value,... or column:edge,edge,...");
}

/** Parses `column=value`, or `column:min..max` with both ends included. */
function conditionOf(text: string, holdsClasses: HoldsClasses): Record<string, unknown> {
	const [, column = "", sign, rest = ""] = /^([^=:]+)([=:])(.+)$/.exec(text) ?? [];
	if (sign === "=") return { column, equals: categoryOf(rest, column, holdsClasses) };
	const ends = rest.split("..");
	if (sign === ":" && ends.length === 2) return { column, between: numbersOf(ends.join(","), "--where") };
	throw badOption("--where", text, "column=value or column:min..max");
}

/** Keeps a value as text if converting it to a number would change it: `F`, `01`, `250.10`. */
function categoryOf(text: string, column: string, holdsClasses: HoldsClasses): string | number {
	const typed = text.trim();
	const number = Number(typed);
	return !holdsClasses(column) && Number.isFinite(number) && String(number) === typed ? number : typed;
}

function numbersOf(text: string, option: string): number[] {
	const numbers = text.split(",").map((one) => (one.trim() === "" ? Number.NaN : Number(one)));
	if (numbers.every(Number.isFinite)) return numbers;
	throw badOption(option, text, "numbers separated by commas");
}

function badOption(option: string, given: string, wanted: string): AlthingError {
	return new AlthingError("usage.invalid", `${option} must be ${wanted}, not "${given}".`, { option });
}
