/**
 * The sources of every schema that this node has registered. An entry outlasts its dataset, because the models that were
 * trained with the schema still contain its fields, and because a later schema may be a copy of it.
 */
import { z } from "zod";
import { AlthingError } from "../../crypto/error.ts";
import { isLenient } from "../../src/data/features/featureColumns.ts";
import {
	type FieldSource,
	indexSources,
	listFields,
	type SchemaField,
	type SchemaSources,
	schemaSourcesSchema,
	stampSchema,
} from "../../src/data/fieldSources.ts";
import { type DatasetSchema, datasetSchemaShape } from "../../src/data/schema.ts";
import { isSameValue } from "../../src/data/schemaDifferences.ts";
import { type Collection, defineCollection } from "../store/collection.ts";
import type { Store } from "../store/index.ts";
import { listNamedColumns, looksCopiedFromMeasurement } from "./measuredForm.ts";
import { looksMeasured } from "./measuring/measuredSchema.ts";
import { accountOf, type RegisteredDataset } from "./registered.ts";

const entrySchema = z.strictObject({
	dataset: z.string(),
	account: z.string(),
	addedAt: z.string(),
	schema: datasetSchemaShape,
	sources: schemaSourcesSchema,
	/** Set if a person gave the schema, and the node found no field of it in an earlier entry. */
	isGiven: z.literal(true).optional(),
});
const SCHEMA_SOURCES = defineCollection("schema-sources", entrySchema, "keep");

export type SchemaEntry = z.infer<typeof entrySchema>;

const DECLARED: FieldSource = { kind: "declared" };

export class SchemaHistory {
	readonly #collection: Collection<SchemaEntry>;

	constructor(store: Pick<Store, "collection">) {
		this.#collection = store.collection(SCHEMA_SOURCES);
	}

	/**
	 * Call it before the dataset is stored, so that no crash leaves a schema without its sources.
	 * @param stamped the sources, if the node made the schema. Otherwise a person gave it, and may have copied it.
	 */
	async record(dataset: RegisteredDataset, stamped?: SchemaSources): Promise<void> {
		const { name, addedAt, description: schema } = dataset;
		const registration = { dataset: name, account: accountOf(dataset), addedAt, schema };
		const sources = stamped ?? inheritSources(registration, await this.list());
		const origin = sources ? { sources } : { sources: stampGivenSchema(schema), isGiven: true as const };
		await this.#collection.put(`${name}/${addedAt}`, { ...registration, ...origin });
	}

	/**
	 * Returns the entry of a dataset's schema, or undefined if a release up to 0.4.0 registered it.
	 * @param at ISO time of its use. It decides among several registrations of one schema under one name.
	 */
	async find(dataset: string, schema: DatasetSchema, at: string): Promise<SchemaEntry | undefined> {
		const entries = await Array.fromAsync(this.#collection.entries(`${dataset}/`), ([, entry]) => entry);
		return entries.findLast((one) => one.addedAt <= at && isSameValue(one.schema, schema));
	}

	list(): Promise<SchemaEntry[]> {
		return this.#collection.list();
	}
}

/** @throws AlthingError `data.bad_description` if a field of the schema has no source */
export function requireCompleteSources(schema: DatasetSchema, sources: SchemaSources): void {
	const findSources = indexSources(sources);
	const lacking = listFields(schema).find((one) => findSources(one).length === 0);
	if (lacking !== undefined)
		throw new AlthingError(
			"data.bad_description",
			`No source is given for the schema field "${lacking.field}" of column "${lacking.column}". Give every field a source, or leave out the sources.`,
		);
}

/** A schema from a measurement that this node does not know, such as another member's, is not a declaration. */
function stampGivenSchema(schema: DatasetSchema): SchemaSources {
	const isMeasured = looksCopiedFromMeasurement(schema);
	return stampSchema(schema, ({ field }) =>
		isMeasured && field !== "name" ? { kind: "measured" } : DECLARED,
	);
}

type Registration = Pick<SchemaEntry, "dataset" | "account" | "schema">;

/**
 * Returns the sources of a schema that is a copy of an earlier one, edited or not, and otherwise undefined. A field that
 * is unchanged keeps its sources, and any other is declared.
 */
function inheritSources(copy: Registration, earlier: readonly SchemaEntry[]): SchemaSources | undefined {
	const { schema } = copy;
	// People rarely write `unreadable: missing` or the other marks of a measurement, so an equal value is a coincidence.
	const hasMarks = listNamedColumns(schema).some(isLenient) || looksMeasured(schema);
	const isRelated = (one: SchemaEntry) =>
		one.schema.name === schema.name || one.dataset === copy.dataset || one.account === copy.account;
	const fields = listFields(schema);

	const candidates = earlier
		.filter((one) => !one.isGiven && isRelated(one) && (hasMarks || isSameValue(one.schema, schema)))
		.map((entry) => {
			const known = new Set(listFields(entry.schema).map(identifyField));
			const shared = fields.filter((one) => known.has(identifyField(one)));
			return { entry, known, shared };
		})
		.filter(({ shared }) => shared.some(({ field }) => field !== "name"));
	const [original] = candidates.sort(
		(a, b) => b.shared.length - a.shared.length || b.entry.addedAt.localeCompare(a.entry.addedAt),
	);
	if (original === undefined) return undefined;

	const findSources = indexSources(original.entry.sources);
	return stampSchema(schema, (one) => (original.known.has(identifyField(one)) ? findSources(one) : DECLARED));
}

function identifyField({ column, field, value }: SchemaField): string {
	return JSON.stringify([column, field, value]);
}
