/** The file of a validation as the node needs it, and its result as text. */
import { resolve } from "node:path";
import { registeredSchemaOf } from "#src/data/derivation/effectiveSchema.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { describeValidatedRows, explainPerformance } from "#src/jobs/results/performance/notes.ts";
import { tabulatePerformance } from "#src/jobs/results/performance/tables.ts";
import { sideBySideTable } from "#src/techniques/evaluation/comparisonTable.ts";
import type { JsonObject } from "../../api/common.ts";
import type { FitChoices } from "../../api/jobs/fileFit.ts";
import type { ValidatedFile } from "../../api/jobs/jointTraining.ts";
import type { Validation } from "../../api/jobs/validation.ts";
import type { Output } from "../common/output.ts";
import { printable } from "../common/text.ts";
import { statedByFlags } from "../data/formatOptions.ts";
import { readMappingFile } from "../data/mappingFile.ts";
import { resultText } from "../jobs/resultText.ts";
import type { FileOptions } from "./predictions.ts";

/** @throws AlthingError `usage.invalid`, or as `readMappingFile` */
export async function describeFile(
	file: string,
	options: FileOptions,
	loadSchema: () => Promise<DatasetSchema>,
	out: Pick<Output, "note">,
): Promise<Omit<ValidatedFile, keyof FitChoices | "stream" | "statement">> {
	const stated = await statedByFlags(options);
	const described = { path: resolve(file), sheet: options.sheet, accept: options.accept, ...stated };
	if (options.mapping === undefined) return described;
	if (options.mapping === false) return { ...described, mapping: {} };

	const warn = (warning: string) => out.note(`warning: ${warning}`);
	const schema = registeredSchemaOf(await loadSchema());
	const mapping = await readMappingFile(options.mapping, schema, { path: file, stated, warn });
	return { ...described, mapping: (mapping ?? {}) as JsonObject };
}

export function formatValidation(found: Validation, out: Pick<Output, "colors">): string {
	const { comparison, groups } = found;
	const tables = [...tabulatePerformance(found), ...(comparison ? sideBySideTable(comparison, groups) : [])];
	const summary = [
		...(comparison ? [comparison.summary, ...comparison.notes] : []),
		...explainPerformance(found),
		"Add --json to get all metrics and curves for each subgroup.",
		"These metrics are exact and not charged to a privacy budget, so do not share them.",
	];
	const hint = found.weights === "persons" ? " To count every row equally, add --weights rows." : "";
	return `${printable(describeValidatedRows(found))}${hint}\n\n${resultText({ tables, summary }, out)}`;
}
