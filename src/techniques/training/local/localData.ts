/**
 * An organization's records for a job, encoded for the model and split into a training set and a test set.
 */
import type { Dataset } from "../../../data/dataset.ts";
import { noPerson } from "../../../data/persons/drawRows.ts";
import type { SplitDataset } from "../../../data/split/partition.ts";
import type { JobSpec } from "../job/jobSchema.ts";
import { personBounds } from "../job/privacyChoice.ts";

export type LocalData = SplitDataset;

/** The fraction of a participant's records in the test set. */
export const HELD_OUT_FRACTION = 0.2;

/**
 * Returns the data grouped by person exactly if that is the job's unit of privacy. An attached trainer groups its rows
 * itself, and the node sees one record for each person.
 * @throws AlthingError `data.no_person`
 */
export function inUnitOf({ privacy, model }: Pick<JobSpec, "privacy" | "model">, data: LocalData): LocalData {
	const { train, heldOut } = data;
	if (personBounds(privacy) === undefined) return { train: ungrouped(train), heldOut: ungrouped(heldOut) };
	const lacksPersons = [train, heldOut].some(
		({ rows, personStarts }) => rows > 0 && personStarts === undefined,
	);
	if (lacksPersons && model.kind !== "trainer") throw noPerson();
	return data;
}

function ungrouped({ personStarts: _, ...rows }: Dataset): Dataset {
	return rows;
}
