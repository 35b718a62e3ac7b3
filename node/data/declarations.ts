/** Validates what an operator declares for a new dataset: its source, schema, mapping and formats. */

import { resolve } from "node:path";
import type { z } from "zod";
import { AlthingError } from "../../crypto/error.ts";
import type { Statement } from "../../src/audit/declarations/statement.ts";
import { catalog } from "../../src/data/catalog.ts";
import type { StatedFormats } from "../../src/data/features/columnFormat.ts";
import { descriptionsIn } from "../../src/data/features/descriptions.ts";
import { withMiddles } from "../../src/data/features/middles.ts";
import type { SchemaSources } from "../../src/data/fieldSources.ts";
import { formatsIn, overriding, sharedSchema } from "../../src/data/formats/statedFormats.ts";
import { mappingShapeFor } from "../../src/data/mapping/check.ts";
import { withFileNames } from "../../src/data/mapping/fileFormats.ts";
import { fileSchema } from "../../src/data/mapping/fileSchema.ts";
import type { Mapping } from "../../src/data/mapping/keys.ts";
import { type DatasetSchema, registeredSchemaShape } from "../../src/data/schema.ts";
import { explainIssues, issueText } from "../../src/yaml/issues.ts";
import { countedByNode } from "../trainers/appRecords.ts";
import type { BudgetOverride } from "./accounts/budgetChoice.ts";
import { withoutRowChoice } from "./describing/personChoice.ts";
import type { UnreadDataset } from "./firstReading.ts";
import type { Confirmation } from "./report.ts";
import { requireCompleteSources } from "./schemaHistory.ts";
import { isAddress } from "./sources/address.ts";

export interface NewDataset extends BudgetOverride, StatedFormats, Confirmation {
	readonly name: string;
	readonly path: string;
	readonly description: string | Record<string, unknown>;
	/** Maps the source's own names, units and codes to the schema (src/data/mapping). */
	readonly mapping?: Record<string, unknown> | undefined;
	/** Protects single rows even if an identifier repeats, as `person: false` in the schema does. */
	readonly person?: false | undefined;
	/** Stream the dataset regardless of its size. */
	readonly stream?: boolean | undefined;
	readonly table?: string | undefined;
	readonly credentials?: string | undefined;
	readonly sheet?: string | undefined;
	/** A public upper bound on the number of records, or of persons if the schema names them. */
	readonly capacity?: number | undefined;
	/** The number of training records of a Flower app or a FLARE script. */
	readonly records?: number | undefined;
	/** The dataset is de-identified under HIPAA Safe Harbor. Jobs that need more than that report it. */
	readonly safeHarbor?: boolean | undefined;
	/** Fields of the dataset's record of processing. */
	readonly statement?: Statement | undefined;
	/** Where the fields come from, if the node made the schema. */
	readonly sources?: SchemaSources | undefined;
}

/** The mapping is stored with the location that the first pass finds. */
export type DeclaredDataset = UnreadDataset & { readonly mapping: Mapping | undefined };

/** @throws AlthingError `data.unknown_description`, `data.bad_description`, `data.bad_mapping` */
export function declaredDataset(params: NewDataset, splitKey: Uint8Array): DeclaredDataset {
	const { name, path, description, capacity, safeHarbor } = params;
	const { schema, mapping, stated } = declareReading(params);
	if (params.records !== undefined && !("heldBy" in schema.features)) throw countedByNode();
	if (params.sources !== undefined) requireCompleteSources(schema, params.sources);
	const isPerRow =
		params.person === false || (typeof description === "object" && description.person === false);
	const columnDescriptions = descriptionsIn(schema);
	return {
		name,
		path: isAddress(path) ? path : resolve(path),
		source: typeof description === "string" ? description : "inline",
		description: sharedSchema(schema),
		...(columnDescriptions.length > 0 && { columnDescriptions }),
		mapping,
		...(Object.keys(stated).length === 0 ? {} : { stated }),
		splitKey,
		addedAt: new Date().toISOString(),
		...(capacity === undefined ? {} : { capacity }),
		...(params.records === undefined ? {} : { statedRecords: params.records }),
		...(safeHarbor === true ? { safeHarbor } : {}),
		...(isPerRow && { isPerRow }),
	};
}

/** Returns what a registration states about how its file is read. @throws AlthingError as {@link declaredDataset} */
export function declareReading(params: StatedFormats & Pick<NewDataset, "description" | "mapping">) {
	const schema = schemaFrom(params.description);
	const mapping = mappingFrom(params.mapping, schema);
	const stated = overriding(formatsIn(fileSchema(schema, mapping)), withFileNames(params, mapping));
	return { schema, mapping, stated };
}

/**
 * @param given a schema, or the name of one in the catalog
 * @throws AlthingError `data.unknown_description`, `data.bad_description`
 */
export function schemaFrom(given: string | Record<string, unknown>): DatasetSchema {
	if (typeof given === "string") {
		const entry = catalog.get(given);
		if (entry !== undefined) return entry.description;
		throw new AlthingError(
			"data.unknown_description",
			`There is no built-in schema "${given}". Choose one of ${[...catalog.keys()].join(", ")}, or provide your own schema.`,
		);
	}
	const written = withMiddles(withoutRowChoice(given));
	return validated(written, registeredSchemaShape, "data.bad_description", "schema");
}

/** @throws AlthingError `data.bad_mapping` */
export function mappingFrom(
	given: Record<string, unknown> | undefined,
	schema: DatasetSchema,
): Mapping | undefined {
	if (given === undefined) return undefined;
	if ("heldBy" in schema.features)
		throw new AlthingError(
			"data.bad_mapping",
			"The node does not read a trainer's records, so it cannot map them. Convert them in the trainer, and omit the mapping.",
		);
	return validated(given, mappingShapeFor(schema), "data.bad_mapping", "mapping");
}

function validated<T>(given: unknown, shape: z.ZodType<T>, code: string, what: string): T {
	const parsed = shape.safeParse(given);
	if (parsed.success) return parsed.data;
	const problems = explainIssues(shape, given, parsed.error).map((issue) => issueText(issue));
	throw new AlthingError(code, `The ${what} is not valid. ${problems.join("; ")}`);
}
