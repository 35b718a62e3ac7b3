/** Converts the command-line options of a query into its specification. */
import { AlthingError } from "#crypto/error.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { ContributionChoice } from "#src/jobs/keys/contributionBounds.ts";

/** The flags that bound one person's contribution. */
export type BoundOptions = Omit<ContributionChoice, "unit">;

export interface ListedDimension {
	readonly column: string;
	readonly categories: readonly string[];
}

export interface QueryOptions extends BoundOptions {
	readonly column?: string;
	readonly bounds?: string;
	readonly by?: readonly (string | ListedDimension)[] | undefined;
	readonly where?: readonly string[] | undefined;
	readonly fractions?: string;
	readonly top?: number;
	readonly levels?: number;
	readonly maximumRecords?: number;
	readonly epsilon: number;
	readonly delta?: number;
}

/** Whether a column holds classes, which are named by text, rather than numbers. */
type HoldsClasses = (column: string) => boolean;

/**
 * Builds the specification for `query.ask` or a query job. The node checks whether it fits the kind of query.
 * @throws AlthingError `usage.invalid` for a malformed dimension, condition or list
 */
export function querySpecOf(
	kind: string,
	options: QueryOptions,
	holdsClasses: HoldsClasses,
	hasPerson = false,
): Record<string, unknown> {
	const { column, bounds, by, where, fractions, top, levels, maximumRecords, epsilon, delta } = options;
	const dimensions = by?.map((one) => (typeof one === "string" ? dimensionOf(one, holdsClasses) : one));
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
		privacy: { epsilon, ...(delta === undefined ? {} : { delta }), ...unitKeysOf(options, hasPerson) },
	};
}

/**
 * Returns the keys of `privacy` that make the person the unit, if the dataset has one or a bound is given. The node
 * refuses a bound on a dataset without a person.
 */
export function unitKeysOf(options: BoundOptions, hasPerson: boolean): BoundOptions & { unit?: "person" } {
	const given = (["rowsPerPerson", "cellsPerPerson", "rowsPerCell", "sitesPerPerson"] as const).flatMap(
		(key) => (options[key] === undefined ? [] : [[key, options[key]]]),
	);
	return hasPerson || given.length > 0 ? { unit: "person", ...Object.fromEntries(given) } : {};
}

/** Returns a test for the categorical columns of a schema. Without a schema, all columns count as numeric. */
export function classColumnsOf(schema: DatasetSchema | undefined): HoldsClasses {
	if (schema === undefined) return () => false;
	const { label, features } = schema;
	const named = "columns" in features ? features.columns : [];
	const listed = named.filter(({ kind }) => kind === "category" || kind === "yes-no").map(({ name }) => name);
	return (column) => listed.includes(column) || (label.kind === "class" && label.column === column);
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

/** Parses `column=a,b,c` as categories, or `column:0,10,20` as bin edges. A column with `=` or `:` is quoted as in CSV. */
export function dimensionOf(text: string, holdsClasses: HoldsClasses): Record<string, unknown> {
	const [, quoted, plain = "", sign, list = ""] =
		/^(?:"((?:[^"]|"")+)"|([^=:]+))([=:])(.+)$/.exec(text) ?? [];
	const column = quoted?.replaceAll('""', '"') ?? plain;
	if (sign === ":") return { column, edges: numbersOf(list, "--by") };
	if (sign === "=")
		return { column, categories: list.split(",").map((one) => categoryOf(one, column, holdsClasses)) };
	throw badOption("--by", text, "a categorical column, column=value,value,... or column:edge,edge,...");
}

/** Parses `column=value`, or `column:min..max` with both ends included. */
function conditionOf(text: string, holdsClasses: HoldsClasses): Record<string, unknown> {
	const [, column = "", sign, rest = ""] = /^([^=:]+)([=:])(.+)$/.exec(text) ?? [];
	if (sign === "=") return { column, equals: categoryOf(rest, column, holdsClasses) };
	const ends = rest.split("..").map(numberOf);
	if (sign === ":" && ends.length === 2 && ends.every(Number.isFinite)) return { column, between: ends };
	throw badOption("--where", text, "column=value, or column:min..max with two numbers");
}

/** Keeps a value as text if converting it to a number would change it: `F`, `01`, `250.10`. */
function categoryOf(text: string, column: string, holdsClasses: HoldsClasses): string | number {
	const typed = text.trim();
	const number = Number(typed);
	return !holdsClasses(column) && Number.isFinite(number) && String(number) === typed ? number : typed;
}

function numberOf(text: string): number {
	return text.trim() === "" ? Number.NaN : Number(text);
}

function numbersOf(text: string, option: string): number[] {
	const numbers = text.split(",").map(numberOf);
	if (numbers.every(Number.isFinite)) return numbers;
	throw badOption(option, text, "numbers separated by commas");
}

function badOption(option: string, given: string, wanted: string): AlthingError {
	return new AlthingError("usage.invalid", `${option} must be ${wanted}, not "${given}".`, { option });
}
