/** Shows how a file differs from a job's schema, and writes the suggested mapping as a file to edit. */
import { stringify } from "yaml";
import { shortList } from "#src/data/shortList.ts";
import { formatOption } from "#src/shell.ts";
import type { FileFit, Mismatch } from "../../api/jobs/fileFit.ts";
import { nameConversion } from "../../training/match/conversionName.ts";
import { printable, table } from "../common/text.ts";

const MAX_SHOWN_CHOICES = 4;
const MAX_SHOWN_COLUMNS = 30;
const DECLINED: Partial<Record<Mismatch["code"], string>> = {
	absent_column: "If your file does not have it",
	missing_column: "If your file does not have it",
	other_unit: "If the unit is already correct",
};

/**
 * Returns a table of the corrections that the mapping makes, followed by everything that it leaves open.
 * @param showsFlags whether each question lists the flags that answer it
 */
export function formatFit({ mismatches, mapping }: FileFit, showsFlags = false): string {
	const mapped = mismatches.filter(({ status, code }) => status === "suggested" || code === "absent_column");
	const rows = [...Map.groupBy(mapped, ({ column }) => column)].map(([column, found]) => [
		column,
		found[0]!.fileColumn ?? "-",
		found.flatMap(describeCorrection).join("; ") || "the same values",
	]);
	const open = mismatches
		.filter(({ status }) => status !== "suggested")
		.flatMap((one) => [
			`${one.status}: ${printable(one.message)}`,
			...(showsFlags ? formatAnswers(one) : []),
		]);
	return [
		...(mismatches.every(({ status }) => status === "warning")
			? []
			: ["Your file differs from what the job expects."]),
		...(rows.length === 0 ? [] : [table(["COLUMN", "IN YOUR FILE", "SUGGESTED MAPPING"], rows, "")]),
		...describeUnusedColumns({ mismatches, mapping }),
		...(open.length === 0 ? [] : [open.join("\n")]),
	].join("\n\n");
}

function describeUnusedColumns({ mismatches, mapping }: FileFit): string[] {
	const lacked = mismatches.find(({ code }) => code === "absent_column" || code === "missing_column");
	const unused = (mapping.ignore ?? []) as string[];
	if (lacked === undefined || unused.length === 0) return [];
	const example = formatOption("--answer", `${lacked.id}=NAME`);
	return [
		printable(
			`These columns of your file are not used: ${shortList(unused, MAX_SHOWN_COLUMNS)}. If one of them is a column that the job asks for, match it with an option such as ${example}`,
		),
	];
}

/** Whether a question is about a value that may simply be one that the job does not list. */
export function mayStayUnchanged({ code, status, countsAsMissing }: Mismatch): boolean {
	return code === "unknown_values" && status === "question" && !countsAsMissing;
}

function formatAnswers(mismatch: Mismatch): string[] {
	const { id, code, choices } = mismatch;
	const format = (choice: string) => printable(formatOption("--answer", `${id}=${choice}`));
	if (code === "other_range") return [`  If the unit is correct, confirm it with ${format("")}`];
	if (choices === undefined) return [];
	const shown = choices.slice(0, MAX_SHOWN_CHOICES).map(format).join(" or ");
	const more = choices.length > MAX_SHOWN_CHOICES ? " and so on" : "";
	if (mayStayUnchanged(mismatch))
		return [
			`  If it has a different meaning, leave it unchanged with ${format("")}`,
			`  Only if it means the same, replace it with ${shown}${more}`,
		];
	const refusal = DECLINED[code] ?? "If it means none of these";
	return [`  Answer with ${shown}${more}`, `  ${refusal}, leave the answer empty: ${format("")}`];
}

function describeCorrection({ code, translations, conversion }: Mismatch): string | [] {
	if (code === "absent_column") return "absent, so it counts as missing";
	if (translations)
		return shortList(
			translations.map(({ from, to }) => `${from} -> ${to}`),
			Infinity,
		);
	return conversion ? nameConversion(conversion) : [];
}

/** Returns the mapping as YAML. Each open question is a comment with the line that would answer it. */
export function formatMappingFile({ mismatches, mapping }: FileFit): string {
	const open = mismatches
		.filter(({ status }) => status !== "suggested")
		.flatMap((one) => [`${one.status}: ${one.message}`, ...suggestLine(one)]);
	const comments = [
		"The keys are the job's names for the columns. Pass this file with --mapping.",
		...(open.length > 0
			? [
					"If a suggested line's column already has an entry below, edit that entry instead of adding another.",
				]
			: []),
		...open,
	];
	// Unlike a line feed, these separators pass for printable, and would end a comment in some editors.
	const header = comments.map((line) => `# ${printable(line).replace(/[\u2028\u2029]/g, " ")}\n`).join("");
	// A column that an answer would read must not be listed as ignored. The node ignores unread columns anyway.
	const offered = new Set(mismatches.flatMap(({ choices = [] }) => choices));
	const ignore = (mapping.ignore as string[] | undefined)?.filter((name) => !offered.has(name));
	return header + stringify({ ...mapping, ignore: ignore?.length ? ignore : undefined }, { lineWidth: 0 });
}

function suggestLine({ column, code, choices, values, conversion }: Mismatch): string[] {
	const quote = JSON.stringify;
	const write = (entry: string) => [`  ${quote(column)}: { ${entry} }`];
	if (code === "missing_column")
		return write(`column: ${choices?.length === 1 ? quote(choices[0]) : "YOUR_NAME"}`);
	if (choices === undefined) return [];
	if (code === "absent_column") return write(`column: ${quote(choices[0])}`);
	if (values?.length !== 1 && conversion === undefined) return write("factor: FACTOR, offset: OFFSET");
	if (conversion) return write(`factor: ${conversion.factor}, offset: ${conversion.offset}`);
	return write(`values: { ${quote(values![0])}: THE_JOBS_VALUE }`);
}
