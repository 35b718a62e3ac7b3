/** Summarizes the sources of a schema's fields for people. */
import type { FieldName, FieldSource, SchemaSources } from "./fieldSources.ts";
import { shortList } from "./shortList.ts";

const MAX_LISTED_COLUMNS = 6;

const FIELD_TEXTS: Readonly<Record<FieldName, string>> = {
	name: "names",
	kind: "kinds",
	bounds: "bounds",
	categories: "categories",
	missing: "replacements for missing values",
	classes: "classes",
};

const SOURCE_TEXTS: Readonly<Record<FieldSource["kind"], string>> = {
	header: "read from the file's header",
	declared: "declared as public",
	measured: "measured with noise",
	exact: "read from records without noise",
};

export interface SourceSummary {
	readonly source: FieldSource;
	/** A phrase such as "measured with noise (schema-1f2e)". */
	readonly origin: string;
	/** A phrase such as "kinds, bounds (age, weight)". Not every column needs to have each of the fields. */
	readonly fields: string;
}

/** Returns one entry for each source. Its phrases hold other members' text, so escape them where they are written. */
export function summarizeSources(sources: SchemaSources, maxListed = MAX_LISTED_COLUMNS): SourceSummary[] {
	const bySource = Map.groupBy(
		sources,
		({ source: { kind, release, member } }) => `${kind}/${release}/${member}`,
	);
	return [...bySource.values()].map((groups) => {
		const { source } = groups[0]!;
		const fields = Object.entries(FIELD_TEXTS).flatMap(([name, text]) =>
			groups.some(({ field }) => field === name) ? text : [],
		);
		const columns = shortList([...new Set(groups.flatMap((one) => one.columns))], maxListed);
		return { source, origin: describeSource(source), fields: `${fields.join(", ")} (${columns})` };
	});
}

function describeSource({ kind, release, member }: FieldSource): string {
	const text = SOURCE_TEXTS[kind];
	if (member !== undefined) return `${text} at ${member}, according to its proposal`;
	if (kind !== "measured") return text;

	// A job's ID is long, and a charge's has a prefix.
	const shortId = release?.replace(/^([0-9a-f]{12})[0-9a-f]+$/, "job $1");
	return `${text} (${shortId ?? "a release that this node does not know"})`;
}

/**
 * Says what bounds that were measured with noise mean, because their width looks like an error in the data.
 * @param sources undefined if they are unknown, as for a schema that another member has published
 * @returns a text with column names, which must be escaped, or undefined if the sources list no such bounds
 */
export function explainNoisyBounds(sources: SchemaSources | undefined): string | undefined {
	const meaning =
		"are noisy estimates that are used as clipping bounds, and are not the data's minimum and maximum. They are deliberately wide, and can include values that never occur, such as negative ones.";
	if (sources === undefined) return `Any bounds that were measured with differential privacy ${meaning}`;

	const columns = sources.flatMap(({ source, field, columns }) =>
		source.kind === "measured" && field === "bounds" ? columns : [],
	);
	if (columns.length === 0) return undefined;
	return `The bounds of ${shortList([...new Set(columns)], MAX_LISTED_COLUMNS)} ${meaning}`;
}

/** Returns what was read without noise as a noun phrase, or undefined if nothing was. */
export function describeExactFields(sources: SchemaSources): string | undefined {
	const exact = summarizeSources(sources).filter(({ source }) => source.kind === "exact");
	if (exact.length === 0) return undefined;
	return `the schema's fields that were read from records without noise: ${exact.map(({ fields }) => fields).join("; ")}`;
}
