/** `althing data ...` */
import { resolve } from "node:path";
import { type Command, Option } from "commander";
import type { DatasetDetail } from "../../api/data/datasets.ts";
import { parseInteger, sheetOption } from "../common/arguments.ts";
import type { Bind } from "../common/session.ts";
import { fields, printable, table } from "../common/text.ts";
import { type FormatFlags, formatOption, statedByFlags } from "../data/formatOptions.ts";

export function registerData(program: Command, bind: Bind): void {
	const data = program.command("data").description("this organization's data sets");

	bind<
		FormatFlags & {
			description: string;
			stream?: true;
			table?: string;
			credentials?: string;
			sheet?: string;
			accept?: true;
			capacity?: number;
			safeHarbor?: true;
			budgetOf?: string;
			reason?: string;
		}
	>(
		data
			.command("add <name> <location>")
			.description("register a file, a Postgres table or a remote Parquet file as a data set")
			.requiredOption(
				"--schema, --description <name|file>",
				"a catalog name, or a YAML file that describes the columns",
			)
			.option("--stream", "read it in passes, never hold it in memory; large files are anyway")
			.option("--table <table>", "postgres://HOST/DATABASE: the table or view, [SCHEMA.]TABLE")
			.option("--credentials <file>", "Postgres, S3: YAML file with the credentials, mode 0600")
			.addOption(formatOption("decimal"))
			.addOption(formatOption("dateFormat"))
			.addOption(formatOption("missingValues"))
			.addOption(sheetOption())
			.option(
				"--capacity <records>",
				"records it has at most, as others may learn of it (default: its size, rounded up)",
				parseInteger,
			)
			.option(
				"--safe-harbor",
				"it is de-identified by HIPAA's safe harbor: jobs that compare its keys say so",
			)
			.option(
				"--budget-of <dataset>",
				"use this dataset's budget, whatever overlap is detected; its own name for a separate budget",
			)
			.option("--reason <text>", "why --budget-of is right, for the audit log")
			.option("--accept", "register it although its values do not look like what the description says"),
		async ({ client, out }, [name = "", path = ""], options) => {
			const { addDataset, namedDescription } = await import("../data/addDataset.ts");
			const description = await namedDescription(options.description);
			const node = await client();
			const stream = options.stream ?? false;
			const isAddress = /^[a-z][a-z0-9]*:\/\//.test(path);
			const where = {
				path: isAddress ? path : resolve(path),
				...(options.table === undefined ? {} : { table: options.table }),
				...(options.credentials === undefined ? {} : { credentials: resolve(options.credentials) }),
				...(await statedByFlags(options)),
				...(options.sheet === undefined ? {} : { sheet: options.sheet }),
				...(options.accept === undefined ? {} : { accept: options.accept }),
				...(options.capacity === undefined ? {} : { capacity: options.capacity }),
				...(options.safeHarbor === undefined ? {} : { safeHarbor: true }),
				...(options.budgetOf === undefined ? {} : { budgetOf: options.budgetOf }),
				...(options.reason === undefined ? {} : { reason: options.reason }),
			};
			const added = await addDataset(node, { name, ...where, description, stream }, () =>
				out.note(`Reading all of ${path} once; this may be left alone.`),
			);
			for (const warning of added.warnings ?? []) out.note(`warning: ${warning}`);
			out.result(added, datasetText);
		},
	);

	bind<{
		name?: string;
		label?: string;
		output?: string;
		decimal?: "point" | "comma";
		sheet?: string;
		force?: true;
	}>(
		data
			.command("describe <file>")
			.description("propose a description of a file's columns, for a person to complete")
			.option("--name <name>", "of the description; the file's by default")
			.option("--label <column>", "what models are to tell")
			.option("--output <file>", "write it there; asks questions on a terminal")
			.option("--force", "replace a file that exists")
			.addOption(new Option("--decimal <mark>", "decimal mark of all columns").choices(["point", "comma"]))
			.addOption(sheetOption()),
		async ({ out }, [file = ""], options) => {
			const { describeFile } = await import("../data/describeFile.ts");
			const { text, isComplete } = await describeFile(file, options, out);
			if (options.output === undefined)
				out.result({ description: text }, ({ description }) => description.trimEnd());
			else
				out.result(
					{ output: options.output },
					({ output }) =>
						`Wrote ${output}. ${isComplete ? "Next" : "Fill in what is open, then"}: althing data add NAME ${file} --description ${output}`,
				);
		},
	);

	bind(data.command("ls").description("list data sets"), async ({ client, out }) => {
		const answer = await (await client()).call("data.list", {});
		out.result(answer, ({ datasets }) =>
			table(
				["NAME", "DESCRIPTION", "ROWS", "HELD OUT", "FEATURES", "CLASSES", "PATH"],
				datasets.map((set) => [
					set.name,
					set.description,
					set.rows,
					set.heldOutRows,
					set.features,
					set.classes,
					set.path,
				]),
				"No data sets. Add one with althing data add.",
				out.colors.bold,
			),
		);
	});

	bind(data.command("show <name>").description("show a data set"), async ({ client, out }, [name = ""]) => {
		out.result(await (await client()).call("data.show", { name }), datasetText);
	});

	bind(
		data
			.command("rm <name>")
			.description(
				"unregister a dataset; its file, its spent budget and the node's sample of its records stay",
			),
		async ({ client, out }, [name = ""]) => {
			out.result(await (await client()).call("data.remove", { name }), () => `Removed ${name}.`);
		},
	);
}

function datasetText(set: DatasetDetail): string {
	const columns = table(
		["COLUMN", "KIND"],
		set.columns.map((column) => [column.name, column.kind]),
		"No columns.",
	);
	const about = fields([
		["data set", set.name],
		["path", set.path],
		["description", set.description],
		["rows", set.rows],
		["held out", set.heldOutRows],
		["read", set.streamed ? "in passes" : "whole"],
		...(set.safeHarbor ? ([["de-identified", "by HIPAA's safe harbor"]] as const) : []),
		["features", set.features],
		["classes", set.classes],
		["added", set.addedAt],
		["jobs", set.jobs.join(", ")],
	]);
	return [
		about,
		set.summary === undefined ? columns : summaryText(set.summary),
		...(set.formats === undefined ? [] : [formatsText(set.formats)]),
	].join("\n\n");
}

function formatsText(formats: NonNullable<DatasetDetail["formats"]>): string {
	return table(
		["COLUMN", "DECIMAL", "DATE FORMAT", "MISSING VALUES"],
		formats.map(({ column, decimal, dateFormat, missingValues }) => [
			column,
			decimal,
			dateFormat,
			missingValues?.join(", "),
		]),
		"No formats.",
	);
}

const FINDINGS = [
	["missing", "missing"],
	["unreadable", "no such value"],
	["outside", "out of bounds"],
] as const;

/** For whoever adds a data set, and nobody else: exact counts. */
function summaryText({ rows, columns, unseenClasses }: NonNullable<DatasetDetail["summary"]>): string {
	const cells = table(
		["COLUMN", "KIND", "MISSING", "NO SUCH VALUE", "OUT OF BOUNDS"],
		columns.map(({ name, kind, missing, unreadable, outside }) => [name, kind, missing, unreadable, outside]),
		"No columns.",
	);
	const unseen = unseenClasses.length === 0 ? "" : `\n\nNo record has the class ${unseenClasses.join(", ")}.`;
	const places = columns.flatMap(({ name, where = {} }) =>
		FINDINGS.flatMap(([key, finding]) =>
			where[key] === undefined ? [] : [`\n${printable(name)}: ${finding} in ${where[key]}`],
		),
	);
	const lines = places.length === 0 ? "" : `\n${places.join("")}`;
	return `What was found in ${rows} records, for you alone:\n${cells}${lines}${unseen}`;
}
