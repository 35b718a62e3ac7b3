/**
 * The mark of a schema that the testnet inferred from records without noise. Its bounds and categories reveal records,
 * so only the testnet's own federation accepts it. The mark is in the name, which every copy of the schema has.
 */
import { AlthingError } from "../../crypto/error.ts";
import type { DatasetSchema } from "./schema.ts";

export const REHEARSAL_SCHEMA = "rehearsal-only";
export const REHEARSAL_FEDERATION = "testnet-rehearsal";
/** For the card of a model that was trained with such a schema, and for whoever imports it. */
export const REHEARSAL_MODEL_WARNING =
	"This model was trained in a rehearsal, with bounds and categories that were taken from the records without noise. It can reveal those records, whatever its epsilon, and so can a job that starts from it.";

export function isRehearsalSchema(schema: string | { readonly name?: unknown } | undefined): boolean {
	return typeof schema === "object" && schema.name === REHEARSAL_SCHEMA;
}

export function rehearsalSchemaRefusal(): AlthingError {
	return new AlthingError(
		"data.rehearsal_schema",
		`Schema "${REHEARSAL_SCHEMA}" was inferred by \`althing testnet\` without noise, so its bounds and categories reveal records. Write a schema from public knowledge; \`althing data describe FILE\` drafts one.`,
	);
}

/**
 * Checks the schema that a job would send to the members.
 * @param own this organization's schema of the dataset
 * @throws AlthingError `data.rehearsal_schema`
 */
export function requirePublicSchema(stated: DatasetSchema | undefined, own: DatasetSchema | undefined): void {
	if (isRehearsalSchema(stated) && !isRehearsalSchema(own)) throw rehearsalSchemaRefusal();
}
