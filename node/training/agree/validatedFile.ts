/** Reads this organization's file for a federated validation with the model's schema. */
import { AlthingError } from "#crypto/error.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import { overriding, sameName } from "#src/data/formats/statedFormats.ts";
import { isSameValue } from "#src/data/schemaDifferences.ts";
import type { Proposal } from "#src/techniques/queries/proposal.ts";
import type { FitChoices } from "../../api/jobs/fileFit.ts";
import type { RegisteredDataset } from "../../data/registered.ts";
import { convertsFile } from "../../models/inputFormats.ts";
import { compareDelivery, listDeliveries } from "../again/delivery.ts";
import { type FileMatch, matchGivenFile } from "../member/fileCheck.ts";
import { findEarlierMapping, type GivenFile } from "../member/ownFile.ts";
import type { JointParts } from "../runs/parts.ts";

/** A member that has the model's dataset reads the file as it would read that dataset's next delivery. */
export async function matchValidatedFile(
	parts: JointParts,
	given: GivenFile & FitChoices,
	expected: Proposal,
): Promise<FileMatch> {
	const trained = findTrainingSet(parts, expected);
	const asDelivery = trained && (await compareDelivery(parts, trained, given, expected.targets));
	return (
		asDelivery ?? matchGivenFile(parts, given, expected, undefined, await findEarlierMapping(parts, given))
	);
}

/**
 * Returns the file with the formats that it takes over from the model's dataset, and a notice if it also takes over a
 * mapping. Any other job's file is returned as it is.
 */
export function inheritReading(
	parts: JointParts,
	given: GivenFile,
	expected: Proposal,
	header: readonly string[],
): { file: GivenFile; notices: string[] } {
	const trained = findTrainingSet(parts, expected);
	if (trained === undefined) return { file: given, notices: [] };

	const { stated = {}, location } = listDeliveries(trained).at(-1)!;
	// Another program may have written the file, so its encoding and layout are its own.
	const { encoding, layout, formats = {}, ...common } = overriding(trained.stated ?? {}, stated);
	const present = Object.entries(formats).filter(([name]) => sameName(header, name) !== undefined);
	const file = { ...given, ...overriding({ ...common, formats: Object.fromEntries(present) }, given) };

	const mapping = location.mapping as GivenFile["mapping"];
	const isConverted = given.mapping === undefined && convertsFile({ mapped: mapping !== undefined, mapping });
	const notice = `The file is read through the mapping of dataset ${trained.name}. To read it in another way, pass --mapping.`;
	return { file, notices: isConverted ? [notice] : [] };
}

/** Returns the columns that a validation's model predicts from, and none for any other job. */
export function listModelInputs({ schema, targets, trainedOn }: Proposal): string[] {
	const names = trainedOn === undefined ? [] : columnsOf(schema.features).map(({ name }) => name);
	return names.filter((name) => !targets.includes(name));
}

const CELL_ERRORS = ["data.not_numeric", "data.unknown_label", "data.missing_label"];

/** Throws the error of a file's registration. Its advice to edit the schema does not apply to a validation. */
export function explainFixedSchema(error: unknown, { trainedOn }: Proposal): never {
	if (trainedOn === undefined || !(error instanceof AlthingError) || !CELL_ERRORS.includes(error.code))
		throw error;
	throw new AlthingError(
		error.code,
		`${error.message}\nA validation uses the model's schema, which cannot be edited. Correct these cells or remove their rows, and name the file again.`,
		error.facts,
		{ cause: error },
	);
}

function findTrainingSet(
	{ datasets }: JointParts,
	{ schema, trainedOn }: Proposal,
): RegisteredDataset | undefined {
	const dataset = trainedOn === undefined ? undefined : datasets.get(trainedOn);
	if (dataset === undefined || listDeliveries(dataset).length === 0) return undefined;
	return isSameValue({ ...dataset.description, name: schema.name }, schema) ? dataset : undefined;
}
