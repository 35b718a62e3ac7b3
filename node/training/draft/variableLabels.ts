/** Takes the descriptions and units of a draft from the variable labels of an SPSS, Stata or SAS file. */
import { type SchemaChoice, unitIn } from "../../data/describing/proposal.ts";
import { fileKind } from "../../data/files/fileKind.ts";
import { isAddress } from "../../data/sources/address.ts";
import { isFolder, listFolder } from "../../data/sources/folders/listing.ts";

/**
 * Returns the draft of any other file unchanged.
 * @param path a file, or a folder whose first file speaks for all
 * @param encoding the value of `--encoding`
 * @throws AlthingError `data.*` if the file cannot be read
 */
export async function withVariableLabels(
	draft: SchemaChoice,
	path: string,
	encoding: string | undefined,
): Promise<SchemaChoice> {
	if (isAddress(path)) return draft;
	const file = (await isFolder(path))
		? (await listFolder({ path })).find(({ sizeBytes }) => sizeBytes > 0)!.path
		: path;
	const { statistics } = await fileKind(file, encoding);
	if (statistics === undefined) return draft;

	const { variablesIn } = await import("../../data/files/statistics/statisticsText.ts");
	const variables = await variablesIn(file, statistics, encoding);
	const units = new Map(
		variables.map(({ name, description = "", isSeconds }) => [
			name,
			isSeconds ? "seconds" : unitInLabel(description),
		]),
	);
	return {
		...draft,
		columns: draft.columns.map((column) => ({ ...column, unit: column.unit ?? units.get(column.name) })),
		descriptions: new Map(variables.map(({ name, description }) => [name, description])),
	};
}

/** Units of concentration and the like, such as kg/m2 or µmol/L, which no list could name. */
const RATIO = /^(?:[kdmµμunp]?(?:g|mol|l|eq|i?u)|10\^\d+|cells)\/(?:[dmµμu]?l|kg|m[2²]|mm[3³]|min|h|day)$/i;

/** Returns the unit in a label such as `Weight (kg)` or `Age in years`, but none in `Visits in the last 6 months`. */
export function unitInLabel(label: string): string | undefined {
	const [, enclosed, unit = enclosed] = /(?:[([]([^\s()[\]]+)[)\]]|\bin (\S+?))[:?.]?$/.exec(label) ?? [];
	if (unit === undefined) return undefined;
	return RATIO.test(unit) ? unit : unitIn(`(${unit})`);
}
