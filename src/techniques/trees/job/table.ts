/** The table that a job and its schema define: the columns, their public bin edges and the task. */

import { AlthingError } from "#crypto/error.ts";
import { cannotEmbed } from "#src/data/features/embeddedColumns.ts";
import { type Bounds, dayOf, requireListedValues } from "#src/data/features/featureColumns.ts";
import { FeatureEncoder, positionOf } from "#src/data/features/featureEncoder.ts";
import { normalText } from "#src/data/features/text.ts";
import type { PersonBounds } from "#src/jobs/keys/privacyUnit.ts";
import type { Task } from "#src/learning/model.ts";
import { type ResolvedTreeJob, treePersonBounds } from "./treeJob.ts";

export interface OrderedColumn {
	readonly kind: "ordered";
	/** The maximum number of bins, including the one for missing values. */
	readonly bins: number;
	readonly bounds: Bounds;
	readonly mayBeMissing: boolean;
	/**
	 * Ascending float32 positions (`positionOf`), or the rule that generates them. A short job file could imply millions of edges,
	 * so generated ones are not listed.
	 */
	readonly edges: readonly number[] | "bounds" | "quantiles";
}

export type Column = OrderedColumn | { readonly kind: "category"; readonly bins: number };

export interface Table {
	readonly spec: ResolvedTreeJob;
	readonly encoder: FeatureEncoder;
	readonly columns: readonly Column[];
	readonly task: Task;
	/** The scores per record: one, or one per class if there are more than two. */
	readonly outputs: number;
	/** The pairs of column indices that the job names. */
	readonly namedPairs: readonly (readonly number[])[];
	readonly hasNoise: boolean;
	/** Undefined unless the unit of privacy is the person. */
	readonly person: PersonBounds | undefined;
}

/** A categorical term has one contrast per value, each over all values, so its cost is quadratic. */
const MAX_VALUES = 1000;
const MAX_COLUMNS = 10_000;

/** @throws AlthingError `job.model_mismatch` */
export function tableOf(spec: ResolvedTreeJob): Table {
	const { model, privacy } = spec;
	const { features, label } = spec.data.description;
	if (label.kind === "none")
		throw mismatch("the schema has no label to learn; choose a column with data.label");
	if (label.kind === "survival")
		throw mismatch("it cannot predict a time to an event; leave out the model to get the default one");
	if ("heldBy" in features) throw mismatch("the node must read the columns itself, but a trainer holds them");
	if (("count" in features ? features.count : features.columns.length) > MAX_COLUMNS)
		throw mismatch(`it supports at most ${MAX_COLUMNS} columns; list fewer in the schema`);
	requireListedValues("Trees", features);
	const encoder = new FeatureEncoder(features);
	const places = new Map(encoder.columns.map(({ name }, place) => [name, place]));
	const placeOf = (name: string, key: string): number => {
		const place = places.get(normalText(name));
		if (place !== undefined) return place;
		throw mismatch(`${key} names column "${name}", which the schema does not have`);
	};
	const edges = new Map(
		Object.entries(model.bins.edges ?? {}).map(([name, given]) => [placeOf(name, "bins.edges"), given]),
	);
	const pairs = "pairs" in model && Array.isArray(model.pairs) ? model.pairs : [];
	const namedPairs = pairs.map((pair) => pair.map((name) => placeOf(name, "pairs")).sort((a, b) => a - b));
	if (namedPairs.some(([a, b]) => a === b) || new Set(namedPairs.map(String)).size < namedPairs.length)
		throw mismatch("each of the pairs needs two different columns, and may be named once");
	const classes = label.kind === "class" ? label.classes.length : 0;
	return {
		spec,
		encoder,
		columns: encoder.columns.map((_, place) => columnAt(encoder, place, model.bins, edges.get(place))),
		task: classes === 0 ? "regression" : classes === 2 ? "binary" : "multiclass",
		outputs: classes > 2 ? classes : 1,
		namedPairs,
		hasNoise: privacy.mechanism !== "none",
		person: treePersonBounds(spec),
	};
}

function columnAt(
	encoder: FeatureEncoder,
	place: number,
	{ by, count }: ResolvedTreeJob["model"]["bins"],
	given: readonly (number | string)[] | undefined,
): Column {
	const inputs = encoder.layout[place]!;
	const { name, kind } = encoder.columns[place]!;
	if (inputs.kind === "vector") throw cannotEmbed("Trees", { name });
	const fitting = kind === "timestamp" ? "date" : kind;
	if (given?.some((edge) => fitting !== (typeof edge === "string" ? "date" : "number")))
		throw mismatch(
			`bins.edges must be numbers for a numeric column and dates for a date column; column "${name}" is a ${kind}`,
		);
	if (inputs.kind === "oneHot") {
		if (inputs.values <= MAX_VALUES) return { kind: "category", bins: inputs.values + 1 };
		throw mismatch(`column "${name}" lists more than ${MAX_VALUES} values; leave out the rare ones`);
	}
	const { bounds } = inputs;
	const wanted =
		given?.map((edge) => (typeof edge === "string" ? dayOf(edge) : positionOf(inputs, edge))) ??
		(kind === "yes-no" ? [0.5] : undefined);
	const publicEdges = wanted && edgesWithin(bounds, wanted);
	if (given !== undefined && publicEdges?.length !== given.length)
		throw mismatch(
			`bins.edges of "${name}" must be distinct, greater than the column's lower bound, and at most its upper bound`,
		);
	const bins = (publicEdges?.length ?? count - 1) + 2;
	return { kind: "ordered", bins, bounds, mayBeMissing: inputs.fill !== undefined, edges: publicEdges ?? by };
}

/** Names the parts of columns that trees do not see, such as `unlisted codes of "ward"`. */
export function unusedParts({ encoder }: Table): string[] {
	return encoder.layout.flatMap(({ kind, cycles = [], firstBit }, place) => {
		const name = JSON.stringify(encoder.columns[place]!.name);
		if (cycles.length > 0) return `${cycles.map((cycle) => cycle.name).join(", ")} of ${name}`;
		if (firstBit === undefined) return [];
		return `${kind === "oneHot" ? "unlisted" : "single"} codes of ${name}`;
	});
}

/** Returns the values that can separate two records, as distinct ascending float32 numbers. */
export function edgesWithin([least, largest]: Bounds, values: readonly number[]): number[] {
	return [...new Set(values.map(Math.fround))]
		.filter((edge) => Number.isFinite(edge) && edge > Math.fround(least) && edge <= Math.fround(largest))
		.sort((a, b) => a - b);
}

function mismatch(why: string): AlthingError {
	return new AlthingError("job.model_mismatch", `model: ${why}`);
}
