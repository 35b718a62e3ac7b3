/** Finds the schema of a training on a dataset, which this organization need not have if the federation trains. */
import { AlthingError } from "../../crypto/error.ts";
import type { TrainPlanRequest } from "../api/jobs/trainings.ts";
import type { Datasets } from "../data/datasets.ts";
import type { FoundSchema } from "../data/offers/datasetSchema.ts";
import type { Offers } from "../data/offers/offers.ts";

export type SchemaFinder = Pick<Offers, "resolve" | "list">;

/** @throws AlthingError `data.not_found`, `job.schemas_differ`, `federation.ambiguous_member` */
export async function findTrainedSchema(
	{ data: name, federation, waitFor }: TrainPlanRequest,
	datasets: Pick<Datasets, "get" | "require">,
	offers: SchemaFinder,
): Promise<FoundSchema> {
	if (federation) return offers.resolve({ name, waitFor });

	const isOfOthers =
		datasets.get(name) === undefined && (await offers.list({})).datasets.some((one) => one.name === name);
	if (isOfOthers)
		throw new AlthingError(
			"data.not_found",
			`Only other members have records of dataset ${name}. To train on theirs, add --federation.`,
			{ name },
		);
	return { source: "own", schema: datasets.require(name).description, publishers: [] };
}
