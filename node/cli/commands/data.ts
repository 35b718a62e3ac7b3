/** `althing data`: registers, inspects and removes datasets. */

import { basename, resolve } from "node:path";
import { type Command, Option } from "commander";
import { hasCode } from "#crypto/error.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { summarizeSources } from "#src/data/sourceText.ts";
import { quoteForShell, quotePath } from "#src/shell.ts";
import type { Dataset, DatasetDetail } from "../../api/data/datasets.ts";
import { describeHeldRecords } from "../../api/data/heldSchema.ts";
import { headerLineOption, parseInteger, repeated } from "../common/arguments.ts";
import type { Output } from "../common/output.ts";
import type { Bind } from "../common/session.ts";
import { fields, printable, table } from "../common/text.ts";
import { waitOption } from "../common/waiting.ts";
import type { DescribeOptions } from "../data/describeFile.ts";
import { type EmbeddingFlags, withEmbeddingFlags } from "../data/embeddingFlags.ts";
import { deliveryTable, registerExtending } from "../data/extending.ts";
import { ACCEPT_OPTION, type FormatFlags, statedByFlags, withFormatOptions } from "../data/formatOptions.ts";
import { federationDatasetsText } from "../data/offerText.ts";
import { withEmbeddingProgress, withPassProgress } from "../data/passProgress.ts";
import { publishAdded, registerPublishing } from "../data/publishing.ts";
import { type Grounds, withGroundsFlags } from "../data/statement/flags.ts";
import { summaryText } from "../data/summaryText.ts";
import { NO_PERSON_OPTION } from "../train/joint/fileFlags.ts";

export function registerData(program: Command, bind: Bind): void {
	const data = program.command("data").description("manage this organization's datasets");

	bind<
		FormatFlags &
			Grounds & {
				prompt: boolean;
				description?: string;
				schemaFrom?: string;
				wait?: number;
				person?: string | false;
				mapping?: string;
				stream?: true;
				table?: string;
				credentials?: string;
				sheet?: string;
				accept?: true;
				publish?: true;
				capacity?: number;
				records?: number;
				safeHarbor?: true;
				budgetOf?: string;
				reason?: string;
			}
	>(
		withFormatOptions(withGroundsFlags(data.command("add <name> <location>")))
			.description(
				"register a dataset from a file, a local or S3 folder, a Postgres table, a remote Parquet file or a custom trainer (trainer://NAME)",
			)
			.option(
				"--schema, --description <name|file>",
				"schema to use: a built-in schema, a YAML file, a REDCap data dictionary, or a registered dataset to copy it from; optional for a trainer",
			)
			.addOption(
				new Option(
					"--schema-from <member>",
					"use the schema that this member published for the same dataset name; columns not in that schema are ignored",
				).conflicts("description"),
			)
			.addOption(waitOption("this node's admission and for the --schema-from schema"))
			.option(
				"--person <column>",
				"column that identifies the person of each row; same as `person` in the schema (default: an ignored column named like patient_id)",
			)
			.option(...NO_PERSON_OPTION)
			.option(
				"--mapping <file>",
				"YAML file or REDCap data dictionary that maps your column names, units and codes to the schema",
			)
			.option(
				"--stream",
				"stream the data instead of loading it into memory; large files without a person column are always streamed",
			)
			.option("--table <table>", "table or view to read from postgres://HOST/DATABASE, as [SCHEMA.]TABLE")
			.option("--credentials <file>", "YAML file with Postgres or S3 credentials (mode 0600)")
			.option(
				"--capacity <records>",
				"public upper bound on the number of records (persons, if there is a person column); PSI pads to this size, so large values are slow (default: the actual size, rounded up)",
				parseInteger,
			)
			.option(
				"--records <count>",
				"number of training records of a Flower app or FLARE script; it is checked against the federation's minimum and is not shared",
				parseInteger,
			)
			.option(
				"--safe-harbor",
				"declare that the data is de-identified under HIPAA Safe Harbor; jobs that match its record keys are then flagged",
			)
			.option(
				"--budget-of <dataset>",
				"share the named dataset's privacy budget, whether or not their records overlap; for a separate budget, name the new dataset itself (admin only; requires --reason)",
			)
			.option("--reason <text>", "justification for --budget-of, recorded in the audit log")
			.option("--publish", "publish the dataset's name and schema to the federation once it is registered")
			.option(...ACCEPT_OPTION),
		async (session, [name = "", path = ""], options) => {
			const { client, out } = session;
			const { addToPublished, addWithoutOthers, publishedSchema } = await import(
				"../data/publishedSchema.ts"
			);
			const { addDataset, copiedSchema, namedSchema } = await import("../data/addDataset.ts");
			const { completeGrounds, givenGrounds } = await import("../data/statement/completion.ts");
			const { writeImageTable } = await import("../data/imageFolder.ts");
			const statement = givenGrounds(options);
			const copied = await copiedSchema(session, options.description, options.person);
			const description =
				options.schemaFrom === undefined
					? (copied ??
						(await namedSchema(options.description, options.person, describeHeldRecords(name, path))))
					: await publishedSchema(session, name, options.schemaFrom, options.wait, options.person);
			const { mappingParam } = await import("../data/mappingFile.ts");
			const warn = (warning: string) => out.note(`warning: ${warning}`);
			const stated = await statedByFlags(options);
			const mapped = await mappingParam(options, description, { path, sheet: options.sheet, stated, warn });
			const node = await client();
			const stream = options.stream ?? false;
			const isAddress = /^[a-z][a-z0-9]*:\/\//.test(path);
			const where = {
				path: isAddress ? path : resolve((await writeImageTable(path, out))?.path ?? path),
				...(options.table === undefined ? {} : { table: options.table }),
				...(options.credentials === undefined ? {} : { credentials: resolve(options.credentials) }),
				...stated,
				...(options.sheet === undefined ? {} : { sheet: options.sheet }),
				...(options.accept === undefined ? {} : { accept: options.accept }),
				...(options.capacity === undefined ? {} : { capacity: options.capacity }),
				...(options.records === undefined ? {} : { records: options.records }),
				...(options.safeHarbor === undefined ? {} : { safeHarbor: true }),
				...(options.budgetOf === undefined ? {} : { budgetOf: options.budgetOf }),
				...(options.reason === undefined ? {} : { reason: options.reason }),
				...(statement && { statement }),
			};
			const add = (local: typeof mapped) =>
				addDataset(node, { name, ...where, ...local, description, stream }, () =>
					out.note(`Scanning all of ${path} once. The node continues if you interrupt this command.`),
				);
			const addOwn = () => (copied === undefined ? add(mapped) : addWithoutOthers(add, mapped, out));
			const adding = options.schemaFrom === undefined ? addOwn() : addToPublished(add, mapped, out);
			let added = await withPassProgress(node, out, {}, withEmbeddingProgress(node, out, name, adding));
			if (options.schemaFrom !== undefined) {
				const { publishedWarnings, unitText } = await import("../data/publishedUnit.ts");
				out.note(unitText(added.records!, options.schemaFrom));
				const warnings = publishedWarnings(added, added.records!, options.schemaFrom);
				if (warnings.length > 0) added = { ...added, warnings };
			}
			for (const warning of added.warnings ?? []) out.note(`warning: ${warning}`);
			if (options.publish) await publishAdded(node, name, out);
			await printDataset(added, out);
			await completeGrounds(node, out, name, options);
		},
	);

	registerExtending(data, bind);

	bind<EmbeddingFlags & DescribeOptions>(
		withFormatOptions(withEmbeddingFlags(data.command("describe <file>")))
			.description("draft a schema from a file, a folder or a REDCap data dictionary, for you to complete")
			.option("--name <name>", "name of the schema (default: the file's name)")
			.option("--credentials <file>", "YAML file with the credentials for a folder on S3 (mode 0600)")
			.option("--label <column>", "column to predict (default: none; statistical studies need no label)")
			.option("--columns <names>", "comma-separated columns to describe; the others are ignored", (list) => [
				list,
			])
			.option(
				"--person <column>",
				"column that identifies the person of each row (default: a column named like patient_id)",
			)
			.option(...NO_PERSON_OPTION)
			.option(
				"--cluster <column>",
				"column that identifies clusters within an organization, such as hospitals; repeatable",
				repeated,
			)
			.option("--bounds <column=min,max>", "public bounds of a numeric or date column; repeatable", repeated)
			.option(
				"--default-bounds <min,max>",
				"public bounds for numeric columns without --bounds; loose bounds work with the default model",
			)
			.option(
				"--categories <column=a,b>",
				"public categories of a column, or all classes of the label; repeatable",
				repeated,
			)
			.option(
				"--copy-categories <columns>",
				"declare the categories of these columns public, and copy them from the file without noise; repeatable",
				repeated,
			)
			.option("--ignore <column>", "comma-separated columns to exclude; repeatable", repeated)
			.option(
				"--output <file>",
				"write the schema to this file; on a terminal, the command prompts for details",
			)
			.option("--force", "overwrite an existing file")
			.addOption(headerLineOption()),
		async (session, [file = ""], options) => {
			const { out } = session;
			const { embeddedColumns } = await import("../data/encoders.ts");
			const { CLASS_COLUMN, IMAGE_COLUMN, writeImageTable } = await import("../data/imageFolder.ts");
			const { openText } = await import("../../data/describing/proposal.ts");
			const { describeFile, loadRemoteSettings } = await import("../data/describeFile.ts");
			const table = options.image ? undefined : await writeImageTable(file, out);
			const ofImages = table && { name: basename(resolve(file)), label: CLASS_COLUMN, image: [IMAGE_COLUMN] };
			const { splitColumnNames } = await import("../../training/draft/declaredColumns.ts");
			const listed = options.columns && { columns: splitColumnNames(options.columns) };
			const flags = { ...ofImages, ...(table?.person && { person: table.person }), ...options, ...listed };
			const embedded = await embeddedColumns(session, flags);
			const remote = file.startsWith("s3://") ? await loadRemoteSettings(session.dataDirectory) : undefined;
			const { describeDictionary, isDictionary } = await import("../data/redcap.ts");
			const [describe, records] = (await isDictionary(file))
				? [describeDictionary, "EXPORT.csv"]
				: [describeFile, file];
			const { text, open, name, addFlags } = await describe(
				table?.path ?? file,
				{ ...flags, embedded, remote },
				out,
			);
			if (options.output === undefined)
				out.result({ description: text }, ({ description }) => description.trimEnd());
			else
				out.result(
					{ output: options.output },
					({ output }) =>
						`Wrote ${output}. ${open.length === 0 ? "Next" : `Left to fill in:\n${openText(open.map(printable))}\nThen run`}: althing data add ${quoteForShell(name)} ${quotePath(records)} --schema ${quotePath(output)}${addFlags}`,
				);
		},
	);

	const ls = data
		.command("ls")
		.description("list datasets")
		.option("--federation", "list the schemas that members publish, and where they differ");
	bind<{ federation?: true }>(ls, async ({ client, out }, _, { federation }) => {
		if (federation) {
			const offers = await (await client()).call("data.offers", {});
			out.result(offers, (found) => federationDatasetsText(found, out));
			return;
		}
		const answer = await (await client()).call("data.list", {});
		const hasPersons = answer.datasets.some(({ persons }) => persons !== undefined);
		out.result(answer, ({ datasets }) =>
			table(
				[
					"NAME",
					"SCHEMA",
					"ROWS",
					"TEST ROWS",
					...(hasPersons ? ["PERSONS"] : []),
					"FEATURES",
					"CLASSES",
					"PATH",
				],
				datasets.map((set) => [
					set.name,
					set.description,
					...(hasRowCounts(set) ? [set.rows, set.heldOutRows] : [undefined, undefined]),
					...(hasPersons ? [set.persons] : []),
					set.features,
					set.classes,
					set.path,
				]),
				"No datasets. Add one with althing data add, or list those of other members with --federation.",
				out.colors.bold,
			),
		);
	});

	bind(
		data
			.command("show <name>")
			.description(
				"show a dataset with its bounds and categories; if it is not registered here, show the schema that other members publish",
			),
		async ({ client, out }, [name = ""]) => {
			const node = await client();
			const own = await node.call("data.show", { name }).catch((error: unknown) => {
				if (hasCode(error, "data.not_found")) return undefined;
				throw error;
			});
			if (own !== undefined) return printDataset(own, out);
			const { showPublishedSchema } = await import("../data/publishedSchema.ts");
			await showPublishedSchema(node, name, out);
		},
	);

	registerPublishing(data, bind);

	bind(
		data
			.command("rm <name>")
			.description(
				"unregister a dataset and delete its embeddings and the node's sample of its records; its file and its budget spending are kept",
			),
		async ({ client, out }, [name = ""]) => {
			out.result(await (await client()).call("data.remove", { name }), () => `Removed ${name}.`);
		},
	);
}

/** Where the number of rows is hidden or unknown, `rows` repeats the number of persons. */
function hasRowCounts({ rows, persons }: Dataset): boolean {
	return rows !== persons;
}

async function printDataset(set: DatasetDetail, out: Output): Promise<void> {
	const { readingTexts } = await import("../data/readingText.ts");
	const { columnsText, explainMissingLabel } = await import("../data/columnsText.ts");
	for (const warning of set.fileWarnings ?? []) out.note(`warning: ${printable(warning)}`);
	const columns = () => [columnsText(set), ...explainMissingLabel(set)].join("\n\n");
	out.result(set, () => datasetText(set, columns(), readingTexts(set)));
}

function rowFields(set: DatasetDetail): [string, string | number | undefined][] {
	if (set.statedRecords !== undefined)
		return [["training rows", `${set.statedRecords}, as stated with --records`]];
	// A Flower app or a FLARE script tells the node nothing of its records.
	if (set.rows === 0 && set.path?.startsWith("trainer://"))
		return [["rows", "unknown: the app loads and splits its own data"]];
	if (!hasRowCounts(set)) return [];
	return [
		["rows", set.rows],
		["test rows", set.heldOutRows],
	];
}

function formatSources(sources: NonNullable<DatasetDetail["sources"]>): string {
	const rows = summarizeSources(sources).map(({ origin, fields }) => [origin, fields]);
	return table(["SOURCE", "FIELDS OF THE SCHEMA"], rows, "");
}

function hasOwnInputs({ path, columns }: DatasetDetail): boolean {
	return path?.startsWith("trainer://") === true && columns.length === 0;
}

function datasetText(set: DatasetDetail, columns: string, reading: readonly string[]): string {
	const about = fields([
		["dataset", set.name],
		["path", set.path],
		["schema", set.description],
		...rowFields(set),
		...(set.persons === undefined
			? []
			: ([
					["persons", set.persons],
					["test persons", set.heldOutPersons],
				] as const)),
		["read", set.streamed ? "streamed" : "in memory"],
		...(set.mapped ? ([["mapping", "local"]] as const) : []),
		...(set.safeHarbor ? ([["de-identified", "under HIPAA Safe Harbor"]] as const) : []),
		...(hasOwnInputs(set) ? [] : ([["features", set.features]] as const)),
		["classes", set.classes],
		["added", set.addedAt],
		["jobs", set.jobs.join(", ")],
	]);
	return [
		about,
		...(set.deliveries === undefined ? [] : [deliveryTable(set.deliveries)]),
		hasOwnInputs(set) ? "The trainer reads its own records, so the node lists no columns." : columns,
		...(set.sources === undefined ? [] : [formatSources(set.sources)]),
		...(set.summary === undefined
			? []
			: [summaryText(set.summary, set.records as unknown as DatasetSchema | undefined)]),
		...reading,
	].join("\n\n");
}
