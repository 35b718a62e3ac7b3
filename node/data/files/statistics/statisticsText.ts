/** Converts an SPSS, Stata or SAS file to CSV, so that it shares one parser with delimited text files. */
import { createHash } from "node:crypto";
import { readdir, readFile } from "node:fs/promises";
import { dirname, join, parse } from "node:path";
import { z } from "zod";
import { asDescription } from "#src/data/features/descriptions.ts";
import { changed } from "#src/data/split/split.ts";
import { empty, type FileKind, unreadable } from "../fileKind.ts";
import { answerTo, converted } from "./converter.ts";
import type { Naming } from "./namedCodes.ts";
import type { StatisticsTable } from "./statisticsTable.ts";
import { planReading, surveyedVariableSchema, type VariableReading } from "./variableReading.ts";

type StatisticsFile = NonNullable<FileKind["statistics"]>;

const surveySchema = z.object({ records: z.int().gte(0), variables: z.array(surveyedVariableSchema) });

/**
 * Reads a file once, to decide how it is converted and to count what that changes.
 * @param naming with the operator's encoding. A file that names its own is read in that
 * @throws AlthingError `data.empty`, and as {@link converted}
 */
export async function surveyTable(
	path: string,
	{ format, namesEncoding }: StatisticsFile,
	naming: Naming,
): Promise<StatisticsTable> {
	const catalog = format === "sas7bdat" || format === "xport" ? await catalogBeside(path) : undefined;
	const encoding = namesEncoding ? undefined : (naming.stated?.encoding ?? null);
	const survey = { task: "survey", path, format, catalog: catalog?.path, encoding } as const;
	const { records, variables } = await answerTo(survey, surveySchema);
	if (records === 0) throw empty(path);

	const readings = variables.map((variable) => planReading(variable, naming));
	const respelled = readings.flatMap(
		(one, place): NonNullable<StatisticsTable["respelled"]> =>
			one.respelled.length === 0 ? [] : [[place, one.respelled]],
	);
	const cells = (change: keyof VariableReading["changes"]) =>
		readings.flatMap(({ changes }, place): [string, number][] =>
			changes[change] === 0 ? [] : [[variables[place]!.name, changes[change]]],
		);
	const namedMissing = cells("namedMissing");
	return {
		statistics: format,
		labelled: readings.flatMap(({ isLabelled }, place) => (isLabelled ? place : [])),
		...(respelled.length > 0 && { respelled }),
		...(catalog && { catalog }),
		...(encoding !== undefined && { encoding }),
		records,
		changes: {
			missing: cells("missing"),
			...(namedMissing.length > 0 && { namedMissing }),
			labels: cells("labels"),
			withoutLabel: cells("withoutLabel"),
			merged: cells("merged"),
			codes: cells("codes"),
			withoutCatalog: cells("withoutCatalog"),
			dates: cells("dates"),
			seconds: cells("seconds"),
		},
	};
}

/**
 * Yields the table in UTF-8, with its names in line 1.
 * @throws AlthingError `data.changed` if its catalog is not the registered one, and as {@link converted}
 */
export async function* statisticsText(path: string, table: StatisticsTable): AsyncGenerator<Buffer> {
	const { statistics: format, labelled, respelled, catalog, encoding } = table;
	if (catalog && (await digestOf(catalog.path)) !== catalog.digest)
		throw changed(`The catalog ${catalog.path}`);
	yield* converted({ task: "text", path, format, labelled, respelled, catalog: catalog?.path, encoding });
}

/**
 * Returns each variable's label, and whether it counts seconds. It reads no record.
 * @throws AlthingError as {@link converted}
 */
export async function variablesIn(path: string, { format, namesEncoding }: StatisticsFile, stated?: string) {
	const shape = z.array(z.object({ name: z.string(), label: z.string(), isSeconds: z.boolean() }));
	const encoding = namesEncoding ? undefined : stated;
	const variables = await answerTo({ task: "variables", path, format, encoding }, shape);
	return variables.map(({ label, ...variable }) => ({ ...variable, description: asDescription(label) }));
}

/**
 * Returns whether reading a file would take more than `limitBytes` of memory or of text.
 * @throws AlthingError as {@link converted}
 */
export function statisticsExceed(
	path: string,
	{ format, namesEncoding }: StatisticsFile,
	limitBytes: number,
	signal: AbortSignal,
) {
	// The operator may yet state an encoding, and every byte is valid in this one.
	const encoding = namesEncoding ? undefined : "ISO-8859-1";
	return answerTo({ task: "exceeds", path, format, encoding, limitBytes }, z.boolean(), signal);
}

/** Returns undefined if the catalog cannot be read. */
function digestOf(catalog: string): Promise<string | undefined> {
	return readFile(catalog).then(
		(bytes) => createHash("sha256").update(bytes).digest("hex"),
		() => undefined,
	);
}

/** Finds the catalog that has the file's name, or else SAS's default one. */
async function catalogBeside(path: string): Promise<StatisticsTable["catalog"]> {
	const names = await readdir(dirname(path)).catch(() => []);
	const [name] = [parse(path).name, "formats"].flatMap((stem) =>
		names.filter((one) => one.toLowerCase() === `${stem.toLowerCase()}.sas7bcat`),
	);
	if (name === undefined) return undefined;

	const catalog = join(dirname(path), name);
	const digest = await digestOf(catalog);
	if (digest === undefined) throw unreadable(catalog, "the catalog with the labels");
	return { path: catalog, digest };
}
