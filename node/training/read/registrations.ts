/** Finds the earlier registrations of a file, whose person every later one must keep. */

import { fileNamer, mappingShape } from "#src/data/mapping/keys.ts";
import { type DatasetSchema, datasetSchemaShape } from "#src/data/schema.ts";
import type { JsonObject } from "../../api/common.ts";
import type { Dataset, DatasetDetail } from "../../api/data/datasets.ts";
import { misuse } from "../../api/misuse.ts";
import type { PersonChoice } from "../../data/describing/personChoice.ts";
import type { TrainOptions } from "../options.ts";
import type { Run } from "../run.ts";

export interface Registration {
	readonly detail: DatasetDetail;
	readonly schema: DatasetSchema;
}

/** Returns the datasets that are registered from the command's file, the newest first. */
export async function registrationsOf(
	{ client, path, options }: Run,
	datasets: readonly Dataset[],
): Promise<Registration[]> {
	// Another sheet of the same workbook holds other records.
	const isWorkbook = datasets.some((set) => set.path === path && set.sheet !== undefined);
	const workbooks = isWorkbook ? await import("../../data/files/workbook/sheetText.ts") : undefined;
	const sheet = (await workbooks?.findSheet(path, options.sheet))?.name;
	const ofFile = datasets
		.filter((set) => set.path === path && set.sheet === sheet)
		.sort((a, b) => (a.addedAt < b.addedAt ? 1 : -1));

	const registrations: Registration[] = [];
	for (const { name } of ofFile) {
		const detail = await client.call("data.show", { name });
		registrations.push({ detail, schema: datasetSchemaShape.parse(detail.records) });
	}
	return registrations;
}

/**
 * Returns the person column of the flag, the schema, or any registration of the file. Leaving out the flag on a later
 * run must not weaken the guarantee.
 * @param chosen by the flags, the schema or the name of a column
 * @throws AlthingError `usage.invalid`
 */
export function personColumnFor(
	options: TrainOptions,
	chosen: PersonChoice | undefined,
	registrations: readonly Registration[],
): string | undefined {
	const earlier = registrations.find(({ schema }) => schema.person !== undefined);
	// With a mapping, the flags use the schema's names.
	const mapping = options.mapping === undefined ? earlier?.detail.mapping : undefined;
	const person = (chosen ?? nameInFile(earlier?.schema.person, mapping)) || undefined;
	if (person === undefined && options.rowsPerPerson !== undefined)
		throw misuse("--rows-per-person requires --person, or a schema with `person`.");
	if (person === options.label)
		throw misuse(`Column "${person}" identifies persons, so it cannot be the label.`);
	return person;
}

/** Refuses to take the persons from another column of the file, or from none. @throws AlthingError `usage.invalid` */
export function requireSamePersons(
	registrations: readonly Registration[],
	person: string | undefined,
	mapping: JsonObject | undefined,
): void {
	const column = nameInFile(person, mapping);
	for (const { detail, schema } of registrations) {
		const registered = nameInFile(schema.person, detail.mapping);
		if (registered === undefined || registered === column) continue;

		const problem = `The file is registered as dataset ${detail.name}, which identifies persons by "${registered}"`;
		if (column === undefined)
			throw misuse(`${problem}. Its budget protects persons from now on, so omit --no-person.`);
		const mapped =
			registered === schema.person ? "" : " Pass --schema with a --mapping that keeps that column.";
		throw misuse(
			`${problem} instead of "${column}". Its budget cannot combine charges for two different person identifiers.${mapped} If the registration is wrong, run \`althing data rm ${detail.name}\`.`,
		);
	}
}

function nameInFile(name: string | undefined, mapping: JsonObject = {}): string | undefined {
	return name && fileNamer(mappingShape.parse(mapping))(name);
}
