/** Finds the dataset on which this organization evaluates a model. */
import { AlthingError, hasCode } from "#crypto/error.ts";
import type { Datasets, RegisteredDataset } from "../../data/datasets.ts";

/**
 * Returns the named dataset, or else the one that the model was trained on.
 * @throws AlthingError `data.not_found`
 */
export function requireEvaluatedDataset(
	datasets: Pick<Datasets, "require">,
	name: string | undefined,
	trainedOn: string,
): RegisteredDataset {
	try {
		return datasets.require(name ?? trainedOn);
	} catch (error) {
		if (name !== undefined || !hasCode(error, "data.not_found")) throw error;
	}
	throw new AlthingError(
		"data.not_found",
		`This organization has no records of the model's dataset ${trainedOn}. To validate the model on the other members' records, use --federation with --exact, or with --epsilon and --full-validation. To validate it on your own, pass a dataset or a file to --data.`,
		{ name: trainedOn },
	);
}
