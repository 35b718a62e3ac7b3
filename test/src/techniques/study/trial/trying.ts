/** Tries studies on tables in memory. */
import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { oneAtATime } from "#node/api/oneAtATime.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { asProposed } from "#src/catalog/techniques.ts";
import type { RecordSource } from "#src/data/columns.ts";
import { columnsOf, dayOf } from "#src/data/features/featureColumns.ts";
import { type DatasetSchema, datasetSchemaShape } from "#src/data/schema.ts";
import type { ResolvedStudyJob } from "#src/techniques/study/job/studyJob.ts";
import { TrialMemory } from "#src/techniques/study/trial/memory.ts";
import type { OtherJob, TrialQuestion } from "#src/techniques/study/trial/question.ts";
import { tryStudy } from "#src/techniques/study/trial/trial.ts";

type Cell = number | string | null;
/** By column. A column `id` names persons. */
export type Table = Record<string, readonly Cell[]>;

export interface Study {
	readonly analyses: readonly object[];
	readonly where?: string;
	readonly derive?: object;
	readonly levels?: object;
	readonly smallestCell?: number;
}

const textOf = (file: string) =>
	gunzipSync(readFileSync(new URL(`../../../../vectors/study/${file}.gz`, import.meta.url))).toString();

function csvTable(name: string): Table {
	const [header, ...rows] = textOf(`${name}.csv`)
		.trim()
		.split(/\r?\n/)
		.map((line) => line.split(","));
	const cellOf = (text: string) => (Number.isNaN(Number(text)) ? text : Number(text));
	return Object.fromEntries(header!.map((column, j) => [column, rows.map((row) => cellOf(row[j]!))]));
}

export const TABLES: Record<string, Table> = {
	...JSON.parse(textOf("trial.json")),
	gbsg2: csvTable("gbsg2"),
	rotterdam: csvTable("rotterdam"),
};

/** Their column `site` numbers each row's site. */
export const PAPER_TABLES: Record<string, Table> = JSON.parse(textOf("papers.json"));

/** A column of 0 and 1 is a yes-no column, and a number's bounds are its whole range. */
export function schemaOf({ id, ...table }: Table, keys: object = {}): DatasetSchema {
	const columnOf = (cells: readonly Cell[]) => {
		const values = [...new Set(cells)].filter((cell) => cell !== null);
		if (/^\d{4}-/.test(String(values[0]))) return { kind: "date", bounds: ["1900-01-01", "2040-01-01"] };
		if (typeof values[0] === "string") return { kind: "category", values: values.sort() };
		if (values.every((value) => value === 0 || value === 1)) return { kind: "yes-no" };
		const numbers = values as number[];
		return { kind: "number", bounds: [Math.floor(Math.min(...numbers)), Math.ceil(Math.max(...numbers))] };
	};
	const columns = Object.fromEntries(Object.entries(table).map(([name, cells]) => [name, columnOf(cells)]));
	return datasetSchemaShape.parse({
		name: "t",
		...(id && { person: "id" }),
		features: { scale: "unit", columns },
		...keys,
	});
}

export function jobOf(schema: DatasetSchema, { where, derive, ...keys }: Study): ResolvedStudyJob {
	const data = { set: "t", ...(where && { where }), ...(derive && { derive }) };
	const job = checkAnyJob({ name: "s", technique: "study", data, privacy: { mechanism: "none" }, ...keys });
	return resolveSpecification(asProposed(job), schema) as ResolvedStudyJob;
}

/** Returns the rows of one site. A person's rows stay together. */
export function siteOf(table: Table, isKept: (unit: number) => boolean): Table {
	const kept = (cells: readonly Cell[]) => cells.filter((_, row) => isKept(Number(table.id?.[row] ?? row)));
	return Object.fromEntries(Object.entries(table).map(([name, cells]) => [name, kept(cells)]));
}

export function sourceOf(table: Table, { features }: DatasetSchema): RecordSource {
	const columns = columnsOf(features).map((column) =>
		Float64Array.from(table[column.name]!, (cell) => {
			if (typeof cell !== "string") return cell ?? Number.NaN;
			return column.kind === "category" ? column.values.indexOf(cell) : dayOf(cell);
		}),
	);
	const rows = columns[0]!.length;
	const persons = table.id && Uint32Array.from(table.id.flatMap((id) => [Number(id), 0, 0, 0]));
	return {
		name: "t",
		columns: columnsOf(features).map(({ name }) => name),
		async *chunks() {
			yield { rows, columns, labels: new Float64Array(rows), ...(persons && { persons }) };
		},
		interrupt() {},
		async close() {},
	};
}

/** A node keeps a memory between its trials too. */
const memory = new TrialMemory();
const inTurn = oneAtATime();

export function tryOn(
	table: Table,
	study: TrialQuestion["study"],
	others: readonly OtherJob[] = [],
	timeoutMs = 600_000,
) {
	const { description } = "data" in study ? study.data : study;
	const open = async () => sourceOf(table, description.derivation?.from ?? description);
	return inTurn(() => tryStudy({ study, others, timeoutMs }, open, { memoryMiB: 64, memory }));
}
