/** Groups the rows of a round by unit of privacy: single records, or the rows drawn for each person. */
import { sampleExamples } from "#src/data/batches/exampleBatches.ts";
import type { Rows } from "#src/data/batches/plannedBatches.ts";
import { drawRows, noPerson, personCount } from "#src/data/persons/drawRows.ts";
import type { PersonBounds } from "#src/jobs/keys/privacyUnit.ts";

export type PersonRows = Pick<PersonBounds, "rowsPerPerson">;

/**
 * Visits a fresh Poisson sample of the units.
 * @param person undefined if each record is a unit
 * @param visit receives a unit's row indices, at least one, which are valid only during the call
 * @throws AlthingError `data.no_person` if the job protects persons and the records are not grouped by person
 */
export function forEachUnit(
	records: Rows,
	person: PersonRows | undefined,
	samplingRate: number,
	visit: (rows: Int32Array) => void,
): void {
	const { personStarts, ...ungrouped } = records;
	if (person === undefined) {
		const sample = samplingRate < 1 ? sampleExamples(ungrouped, samplingRate) : undefined;
		const row = new Int32Array(1);
		for (let i = 0; i < (sample?.length ?? records.rows); i++) {
			row[0] = sample?.[i] ?? i;
			visit(row);
		}
		return;
	}
	if (personStarts === undefined) throw noPerson();
	const persons = personCount(records);
	const sample = samplingRate < 1 ? sampleExamples(records, samplingRate) : undefined;
	for (let i = 0; i < (sample?.length ?? persons); i++)
		visit(drawRows(personStarts, sample?.[i] ?? i, person.rowsPerPerson));
}
