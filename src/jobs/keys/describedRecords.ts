/** Helpers for jobs in which all participants' datasets have the same schema, which the job states. */
import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import { catalog } from "../../data/catalog.ts";
import { invalidDerivation } from "../../data/derivation/compile.ts";
import {
	type ColumnUse,
	effectiveSchema,
	MAX_POSITIONAL_COLUMNS,
	registeredSchemaOf,
} from "../../data/derivation/effectiveSchema.ts";
import { type DerivationKeys, derivationKeys } from "../../data/features/derivationKeys.ts";
import { columnsOf, type Features } from "../../data/features/featureColumns.ts";
import { sharedSchema } from "../../data/formats/statedFormats.ts";
import { type DatasetSchema, datasetSchemaShape, isEffective } from "../../data/schema.ts";
import { isSameValue, schemaDifferences } from "../../data/schemaDifferences.ts";
import type { OwnRecords, Unfit } from "../ownRecords.ts";
import type { Specification } from "../specification.ts";
import { jobName } from "./commonKeys.ts";

/** The `data` section of such a job. */
export const describedData = z.strictObject({
	set: jobName.describe("The name under which every organization registered its dataset."),
	description: datasetSchemaShape
		.optional()
		.describe(
			"The public schema of the dataset. By default, the submitter's registered schema, or that of the built-in dataset with this name.",
		),
	...derivationKeys.shape,
});

/** The `data` section of a job that computes statistics. A study names its times and events in each analysis. */
export const statisticsData = describedData.omit({ time: true, event: true, horizons: true });

/**
 * Returns the job with its effective schema filled in, without the keys that describe one organization's file.
 * Resolving the result again changes nothing.
 * @param own this organization's schema of the dataset, used if the submitter gave none
 * @throws AlthingError `job.unknown_data` if there is no schema and the dataset is not built in;
 *   `data.bad_derivation`, `expression.*`
 */
export function described<Spec extends { readonly data: Specification["data"] & DerivationKeys }>(
	spec: Spec,
	own?: DatasetSchema,
	use: ColumnUse = "model",
): Spec & { data: { description: DatasetSchema } } {
	const { set } = spec.data;
	const stated = spec.data.description ?? own ?? catalog.get(set)?.description;
	if (stated === undefined) {
		throw new AlthingError(
			"job.unknown_data",
			`Dataset "${set}" is not built in or registered here. Run \`althing data add ${set} FILE --schema SCHEMA\`, with trainer://NAME as FILE if a trainer holds the records. Or add its public schema under data.description.`,
			{ set },
		);
	}
	const description = effectiveSchema(sharedSchema(registeredSchemaOf(stated)), spec.data, use);
	// Otherwise a submitter could show approvers one cohort and sign another.
	if (stated.derivation !== undefined && !isSameValue(stated, description))
		throw invalidDerivation(
			"description",
			"it does not follow from data.where, data.derive, data.label and data.features. Leave it out, or state the registered schema.",
		);
	return { ...spec, data: { ...spec.data, description } };
}

/** Whether two schemas have the same features and label, so that a model for one also fits the other. */
export function isSameShape(one: DatasetSchema, other: DatasetSchema): boolean {
	const isDerived = isEffective(one) || isEffective(other);
	const shapeOf = ({ features, label }: DatasetSchema) => [isDerived ? listed(features) : features, label];
	return isSameValue(shapeOf(one), shapeOf(other));
}

/** Returns positional features as an effective schema lists them. */
function listed(features: Features): object {
	const isListed = "count" in features && features.count <= MAX_POSITIONAL_COLUMNS;
	return isListed ? { scale: features.scale, columns: columnsOf(features) } : features;
}

const MAX_NAMED_DIFFERENCES = 8;

/**
 * Refuses a job whose schema differs from the registered one. Reading the local file with another
 * organization's schema could fail on a single record, and dropping out would then reveal that record without
 * a charge.
 */
export function schemaMismatch({ data }: Specification, { description }: OwnRecords): Unfit | undefined {
	const expected = data.description && registeredSchemaOf(data.description);
	if (isSameValue(expected, description)) return undefined;
	const differences =
		expected === undefined ? [] : schemaDifferences(expected, description).map(({ part }) => part);
	const more = differences.length - MAX_NAMED_DIFFERENCES;
	const named = [...differences.slice(0, MAX_NAMED_DIFFERENCES), ...(more > 0 ? [`${more} more`] : [])];
	const where = named.length === 0 ? "" : ` (it differs in ${named.join(", ")})`;
	return {
		code: "policy.other_description",
		reason: `dataset ${data.set} is registered here with a different schema than the job's${where}; agree on one schema`,
	};
}
