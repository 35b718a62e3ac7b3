/** One table of a report as CSV (RFC 4180), for spreadsheets. */

import type { Statement } from "../../audit/declarations/statement.ts";
import { exactStated } from "../../audit/statedDisclosure.ts";
import { csvLine } from "../../csv.ts";
import { linesOf } from "../../documents/blocks.ts";
import type { EntryRange } from "../assessment.ts";
import type { JobRecord } from "../registers/jobs.ts";
import type { Incomplete } from "../registers/restores.ts";
import { STATEMENT_KEYS, statedText } from "../registers/wording.ts";
import type { CsvTable } from "./formats.ts";
import type { Report } from "./report.ts";
import { filingText, referencesText } from "./sections/controls.ts";

type Value = string | number | boolean | null | undefined | readonly string[];
type Cited = { readonly entries: readonly EntryRange[] };

const TABLES: Readonly<Record<CsvTable, (report: Report) => Value[][]>> = {
	controls: (report) =>
		rowsOf(controlRows(report), [
			"law",
			"control",
			"title",
			"references",
			"state",
			"kind",
			"id",
			"text",
			"outcome",
			"finding",
		]),
	processing: ({ registers, organization, assessment }) =>
		rowsOf(
			registers.processing.map((record) => ({
				...record,
				...stated(record.statement),
				organization,
				contact: assessment.organization?.contact,
				safeguards: record.safeguards.map(
					({ safeguard, jobs }) => `${safeguard} (${jobs} of ${record.jobs})`,
				),
			})),
			[
				"dataset",
				"organization",
				"contact",
				...STATEMENT_KEYS,
				"gaps",
				"columnCount",
				"columns",
				"recordsAtMost",
				...(registers.processing.some(({ sizeUnit }) => sizeUnit !== undefined)
					? (["sizeUnit"] as const)
					: []),
				"registeredAt",
				"removedAt",
				"jobs",
				"recipients",
				"safeguards",
				...caveatColumns(registers.processing),
			],
		),
	impact: ({ registers }) =>
		rowsOf(
			registers.impact.flatMap((draft) => draft.items.map((item) => ({ ...draft, ...item }))),
			["dataset", "provision", "question", "finding", "open"],
		),
	jobs: ({ registers }) =>
		eventRows(
			registers,
			registers.jobs.map((job) => ({
				...job,
				...exactOf(job),
				epsilon: job.promise?.epsilon,
				delta: job.promise?.delta,
			})),
			[
				"job",
				"name",
				"technique",
				"dataset",
				"proposedBy",
				"decidedBy",
				"state",
				"firstAt",
				"lastAt",
				"recipients",
				"safeguards",
				"epsilon",
				"delta",
				"epsilonSpent",
				...exactColumn(registers.jobs),
				...(registers.jobs.some(({ unit }) => unit !== undefined) ? (["unit"] as const) : []),
			],
		),
	disclosures: ({ registers }) =>
		eventRows(
			registers,
			registers.disclosures.map((disclosure) => ({
				...disclosure,
				...exactOf(disclosure),
				...stated(disclosure.statement),
			})),
			[
				"job",
				"name",
				"dataset",
				"firstAt",
				"lastAt",
				"releases",
				"recipients",
				"categories",
				"safeguards",
				"purpose",
				"isPurposeStatedLater",
				"hipaaPermission",
				"sponsor",
				"exemption",
				...exactColumn(registers.disclosures),
			],
		),
	exports: ({ registers }) =>
		eventRows(registers, registers.exports, ["job", "name", "at", "by", "file", "sha256"]),
	requests: ({ registers }) =>
		eventRows(registers, registers.requests, [
			"reference",
			"law",
			"right",
			"dataset",
			"receivedOn",
			"dueOn",
			"closedOn",
			"outcome",
			"standing",
		]),
	erasures: ({ registers }) =>
		eventRows(
			registers,
			registers.erasures.flatMap((erasure) => [
				erasure,
				...erasure.jobs.map((job) => ({
					...erasure,
					...job,
					retraining: job.retraining && `${job.retraining.job}: ${job.retraining.state}`,
				})),
			]),
			["dataset", "orderedAt", "reference", "job", "name", "how", "through", "model", "heldBy", "retraining"],
		),
};

/**
 * Renders one table. An extra last column holds the report's identifier in the first row. A byte order mark
 * lets spreadsheets detect UTF-8.
 */
export function csvOf(report: Report, table: CsvTable): string {
	const last = ["report", report.identifier];
	const lines = TABLES[table](report).map((row, i) => `${csvLine([...row, last[i]].map(textOf))}\r\n`);
	return `\uFEFF${lines.join("")}`;
}

type Stated = Pick<JobRecord, "disclosure">;

function exactOf({ disclosure }: Stated): { revealedExactly: string[] } {
	return { revealedExactly: exactStated(disclosure).map(({ what }) => what) };
}

/** No column where the log has no disclosure statement: reports of older logs must keep their bytes to verify. */
function exactColumn(records: readonly Stated[]): "revealedExactly"[] {
	return records.some(({ disclosure }) => disclosure !== undefined) ? ["revealedExactly"] : [];
}

function caveatColumns(records: readonly Incomplete[]): (keyof Incomplete)[] {
	return records.some(({ caveat }) => caveat !== undefined) ? ["missingAfter", "caveat"] : [];
}

/** Like {@link rowsOf}, with a last row for each restore, which stands for the rows that are missing. */
function eventRows<const Key extends string>(
	{ restores = [] }: Report["registers"],
	records: readonly (Cited & Incomplete & Partial<Record<NoInfer<Key>, Value>>)[],
	keys: readonly Key[],
): Value[][] {
	const all: readonly (Cited & Incomplete)[] = [...records, ...restores];
	return rowsOf<string>(all as readonly (Cited & Record<string, never>)[], [...keys, ...caveatColumns(all)]);
}

function rowsOf<const Key extends string>(
	records: readonly (Cited & Partial<Record<NoInfer<Key>, Value>>)[],
	keys: readonly Key[],
): Value[][] {
	// A spreadsheet would read a hyphenated range as a date.
	const rangesOf = ({ entries }: Cited) => entries.map((range) => [...new Set(range)].join(".."));
	return [
		[...keys, "entries"],
		...records.map((record) => [...keys.map((key) => record[key]), rangesOf(record)]),
	];
}

function controlRows({ assessment }: Report): (Cited & { readonly kind: string })[] {
	const only = (entry?: number): EntryRange[] => (entry === undefined ? [] : [[entry, entry]]);
	return assessment.laws
		.flatMap(({ controls }) => controls)
		.flatMap((control) => {
			const { law, id, title, state, exclusion, checks, attestations } = control;
			return [
				...(exclusion
					? [{ kind: "exclusion", finding: exclusion.reason, entries: only(exclusion.entry) }]
					: []),
				...checks.map((check) => ({ kind: "check", ...check })),
				...attestations.map((one) => ({
					kind: "attestation",
					id: one.id,
					text: one.statement,
					outcome: one.standing,
					finding: filingText(one),
					entries: only(one.filed?.entry),
				})),
			].map((row) => ({ law, control: id, title, references: referencesText(control), state, ...row }));
		});
}

function stated(statement: Statement): Record<string, Value> {
	return Object.fromEntries(STATEMENT_KEYS.map((key) => [key, statedText(statement, key)]));
}

function textOf(value: Value): string {
	return linesOf(Array.isArray(value) ? value.join("; ") : String(value ?? "")).join(" ");
}
