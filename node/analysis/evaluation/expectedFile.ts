/** What a federated validation expects of the file that each member names for it. */
import { toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import type { StoredModel } from "#src/analysis/validation/packedModel.ts";
import { columnsNamed } from "#src/data/columnOrder.ts";
import { listLabelColumns, registeredSchemaOf } from "#src/data/derivation/effectiveSchema.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { Proposal } from "#src/techniques/queries/proposal.ts";
import { buildFitModel } from "#src/techniques/study/models/fitModel.ts";
import { explainUnfitSchema } from "#src/techniques/study/performance/validationStudy.ts";

/**
 * Returns the model's schema under a new name, which is very likely free at every member.
 * @param data the model's dataset and schema
 * @param isPrivate whether the validation has noise
 * @throws AlthingError `evaluation.unsupported_model`
 */
export function describeExpectedFile(
	model: StoredModel,
	data: { readonly set: string; readonly description: DatasetSchema },
	isPrivate = false,
): Proposal {
	const schema = { ...registeredSchemaOf(data.description), name: `validation-${toHex(randomBytes(4))}` };
	const unfit = explainUnfitSchema(schema, isPrivate);
	if (unfit !== undefined)
		throw new AlthingError(
			"evaluation.unsupported_model",
			`The model's schema ${unfit}, so other members cannot use a file to validate the model. Ask each member to run \`althing data add NAME FILE --schema ${data.set}\` with the same NAME, and pass --data NAME.`,
		);

	const names = columnsNamed(schema);
	const outcome = new Set([...listOutcomeColumns(model, data.description), ...listLabelColumns(schema)]);
	return {
		schema,
		targets: [...outcome].filter((name) => names.includes(name)),
		ranges: [],
		trainedOn: data.set,
	};
}

function listOutcomeColumns(model: StoredModel, trained: DatasetSchema): string[] {
	if (!("fit" in model)) return listLabelColumns(trained);
	const { time, response } = buildFitModel(model.fit).design;
	return time === undefined ? [response.name] : [time.name, response.name];
}
