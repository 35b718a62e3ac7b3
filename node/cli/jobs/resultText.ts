/** Renders what a technique says about a job (src/jobs/results/presentation.ts) for a terminal. */

import type { AnswerWarning } from "#src/jobs/results/answerWarnings.ts";
import { withBucketNames } from "#src/jobs/results/bucketNames.ts";
import { listedAnswer } from "#src/jobs/results/listing.ts";
import {
	cellText,
	type LabeledValue,
	type PrintedTable,
	type ResultSection,
	type ResultTable,
	type ResultView,
} from "#src/jobs/results/presentation.ts";
import type { JobDetail } from "../../api/jobs/jobs.ts";
import { formatCommand } from "../common/commandLine.ts";
import type { Output } from "../common/output.ts";
import { type Cell, fields, printable, shortId, table } from "../common/text.ts";

type Style = { readonly colors: Pick<Output["colors"], "bold"> };

/** Returns a job's result, or an empty text if it has none. A restored job may have only its raw answer. */
export function jobResultText(
	{
		id,
		presentation,
		answer,
		bucketNames,
	}: Pick<JobDetail, "presentation" | "answer" | "bucketNames"> & { readonly id?: string },
	out: Style,
): string {
	const result = presentation?.result ?? (answer && listedAnswer(answer));
	if (result === undefined) return "";
	return resultText(withBucketNames(result, bucketNames), out) + suggestModels(id, presentation?.result);
}

/** Like {@link jobResultText}, without the methods. */
export function formatBriefResult(job: JobDetail, out: Style): string {
	const result = job.presentation?.result;
	return jobResultText(result ? { ...job, presentation: { result: { ...result, methods: [] } } } : job, out);
}

/** Returns a last paragraph that says how to use a study's fits, or an empty text. */
function suggestModels(job: string | undefined, { models = [] }: ResultView = {}): string {
	const [first, second] = models;
	if (job === undefined || first === undefined) return "";
	const fits =
		second === undefined ? `Analysis ${first} is a model` : `Analyses ${models.join(", ")} are models`;
	const analysis = ["--analysis", String(first)];
	const predictCommand = formatCommand(["model", "predict", shortId(job), "FILE", ...analysis]);
	const exportCommand = formatCommand(["model", "export", shortId(job), ...analysis]);
	return `\n\n${fits}. Predict with \`${predictCommand}\`, or export with \`${exportCommand}\`.`;
}

export function resultText(
	{ warnings = [], values = [], tables = [], summary = [], sections = [], methods = [] }: ResultView,
	out: Style,
): string {
	return [
		...warningBlocks(warnings, out),
		...(values.length === 0 ? [] : [fields(fieldsOf(values))]),
		...tables.map((one) => tableText(one, out)),
		...(summary.length === 0 ? [] : [summary.map(printable).join("\n")]),
		...sections.map((section) => sectionText(section, out)),
		...(methods.length === 0 ? [] : [out.colors.bold("Methods"), ...methods.map(printable)]),
	].join("\n\n");
}

function sectionText({ title, warnings, summary, tables, notes }: ResultSection, out: Style): string {
	return [
		[out.colors.bold(printable(title)), ...summary.map(printable)].join("\n"),
		...warningBlocks(warnings, out),
		...tables.map((one) => printedText(one, out)),
		...(notes.length === 0 ? [] : [notes.map(printable).join("\n")]),
	].join("\n\n");
}

function printedText({ title, columns, rows, indented }: PrintedTable, { colors }: Style): string {
	const inner = new Set(indented);
	// A space keeps a cell blank. An empty one would be shown as a missing value.
	const cells = rows.map((row, at) =>
		row.map((cell, column) => (column === 0 && inner.has(at) ? `  ${cell}` : cell || " ")),
	);
	return `${printable(title)}\n${table(columns.map(printable), cells, "No rows.", colors.bold)}`;
}

/** Returns one block for each warning. They are printed before the numbers. */
export function warningBlocks(warnings: readonly AnswerWarning[], { colors }: Style): string[] {
	return warnings.map(
		({ code, message }) => `${colors.bold("WARNING:")} ${printable(message)} (${printable(code)})`,
	);
}

/** Converts labeled values to the entries of {@link fields}. */
export function fieldsOf(values: readonly LabeledValue[]): [string, Cell][] {
	return values.map(({ label, value }) => [printable(label), cellText(value)]);
}

function tableText({ title, columns, rows }: ResultTable, { colors }: Style): string {
	const text = table(
		columns.map((column) => printable(column).toUpperCase()),
		rows.map((row) => row.map((cell) => cellText(cell))),
		"No rows.",
		colors.bold,
	);
	return title === undefined ? text : `${printable(title)}\n${text}`;
}
