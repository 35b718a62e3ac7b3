/** Evaluates a study and other jobs side by side, on the rows of the registered dataset. */
import { hash } from "node:crypto";
import { AlthingError } from "../../../../crypto/error.ts";
import { compileDerivation, readableColumns, withSources } from "../../../data/derivation/compile.ts";
import { ChunkDeriver } from "../../../data/derivation/deriveChunk.ts";
import {
	derivationKeysOf,
	effectiveSchema,
	labelName,
	registeredSchemaOf,
} from "../../../data/derivation/effectiveSchema.ts";
import { type DatasetSchema, isEffective, type RegisteredSchema } from "../../../data/schema.ts";
import type { Selection } from "../cohort/selection.ts";
import type { StudyColumn, StudySetting, StudyTable } from "../contract/table.ts";
import { findColumn } from "../formula/columns.ts";
import { kindOf, settingOf } from "../job/analyses.ts";
import { analysisTitle } from "../job/analysisText.ts";
import type { ResolvedStudyJob } from "../job/studyJob.ts";
import { placeInRecord, studyTable } from "../rounds/studyTable.ts";
import type { OtherJob, TrialQuestion } from "./question.ts";
import { type Quantity, type Summed, summedBy, summedColumn } from "./summed.ts";

/** Some units of the registered dataset, with the codes of the columns that any job needs. */
export interface Slice {
	readonly rows: number;
	readonly unitStarts: Uint32Array;
	/** A random number for each unit. Their sums are equal for equal sets of units. */
	readonly unitTags: Uint32Array;
	readonly codes: ReadonlyMap<string, Float64Array>;
}

/** One set of rows of one analysis. */
export interface Part {
	/** How findings name its analysis, and the part itself. */
	readonly analysis: string;
	readonly label: string;
	/** Whether it belongs to the study on trial. */
	readonly isNew: boolean;
	/** Whether it belongs to a job that this organization has accepted. */
	readonly isAccepted: boolean;
	/** See {@link Summed}. */
	readonly isCurve: boolean;
	readonly isFallback: boolean;
	readonly values: readonly Value[];
	/** The registered columns that its values are computed from. */
	readonly sources: ReadonlySet<string>;
	/** The same, without those that only divide a summary into groups. */
	readonly summarized: ReadonlySet<string>;
	/** The registered columns by which its analysis selects rows. */
	readonly conditions: ReadonlySet<string>;
}

export interface Value extends Pick<Quantity, "name" | "groups" | "listed" | "cut"> {
	readonly part: Part;
	/** Its place in the part. */
	readonly index: number;
	/** The same in all parts that compute it in the same way. */
	readonly key: string;
	/** The registered column that it is, or whose level it is. Without one, the submitter's expression chose it. */
	readonly registered: StudyColumn | undefined;
}

/** A part's rows and values, by the rows of a slice. */
export interface Reading {
	/** 1 if the cohort and the analysis's own conditions select the row, which may still lack a value. */
	readonly isSelected: Uint8Array;
	readonly isIn: Uint8Array;
	/** NaN outside the part. */
	readonly values: readonly Float64Array[];
	/** If one of its values is an event up to a horizon, that event over the whole follow-up. */
	readonly uncut: Float64Array | undefined;
}

export type Readings = ReadonlyMap<Part, Reading>;

export interface TriedJob {
	readonly parts: readonly Part[];
	/** The registered columns that {@link read} needs. */
	readonly needed: ReadonlySet<string>;
	read(slice: Slice): Readings;
}

interface Analysis {
	readonly label: string;
	readonly sets: readonly Summed[];
	readonly selection?: Selection;
	/** The index of the analysis whose rows alone have weights. */
	readonly weightsFrom?: number;
}

/** Returns the study first. Other jobs are read under today's schema, and listed if they no longer fit it. */
export function triedJobs({ study, others }: TrialQuestion): { jobs: TriedJob[]; uncompared: string[] } {
	const registered = registeredSchemaOf(study.data.description);
	const jobs = [triedStudy(study, undefined)];
	const uncompared: string[] = [];
	for (const other of others) {
		try {
			jobs.push(triedOther(other, registered));
		} catch (error) {
			if (!(error instanceof AlthingError)) throw error;
			uncompared.push(other.title);
		}
	}
	return { jobs, uncompared };
}

export function settingFor(description: DatasetSchema): StudySetting {
	return settingOf({ data: { description }, analyses: [] });
}

function triedOther(other: OtherJob, registered: RegisteredSchema): TriedJob {
	const stated = "study" in other ? other.study.data.description : other.description;
	const description = effectiveSchema(registered, derivationKeysOf(stated), "statistics");
	if ("study" in other)
		return triedStudy({ ...other.study, data: { ...other.study.data, description } }, other);

	const setting = settingFor(description);
	const read = other.columns?.flatMap((name) => findColumn(setting, name) ?? []) ?? setting.columns;
	const sets = read.map((column) => summedColumn(column));
	return triedJob(description, setting, [{ label: other.title, sets }], other);
}

/** @param other undefined for the study on trial */
function triedStudy(job: ResolvedStudyJob, other: OtherJob | undefined): TriedJob {
	const setting = settingOf(job);
	const analyses = job.analyses.map((spec, index): Analysis => {
		const { columns, selection } = kindOf(spec).cohort(spec, setting);
		const weightsFrom = job.analyses.findIndex(
			({ kind, name }) => kind === "propensity" && name === spec.weights,
		);
		return {
			label: analysisTitle(spec, index) + (other ? ` of ${other.title}` : ""),
			sets: summedBy(spec, setting, columns),
			selection,
			...(spec.weights !== undefined && weightsFrom >= 0 && { weightsFrom }),
		};
	});
	return triedJob(job.data.description, setting, analyses, other);
}

function triedJob(
	schema: DatasetSchema,
	setting: StudySetting,
	analyses: readonly Analysis[],
	other: OtherJob | undefined,
): TriedJob {
	const standing = { isNew: other === undefined, isAccepted: other?.isAccepted === true };
	const origins = originsIn(schema);
	const parts = analyses.map(({ label, sets, selection }) => {
		const conditions = origins.sourcesOf([...origins.cohortColumns, ...(selection?.columns ?? [])]);
		return sets.map((set) => partOf(set, { analysis: label, ...standing, conditions }, origins, setting));
	});
	const names = analyses.flatMap(({ sets, selection }) => [
		...sets.flatMap(({ columns }) => columns),
		...(selection?.columns ?? []),
	]);
	const columns = setting.columns.filter(({ name }) => names.includes(name));
	const cohortIn = cohortReader(schema, setting, columns);

	return {
		parts: parts.flat(),
		needed: origins.sourcesOf([...origins.cohortColumns, ...names]),
		read(slice) {
			const cohort = cohortIn(slice);
			const readings = new Map<Part, Reading>();
			for (const [index, { sets, selection, weightsFrom }] of analyses.entries()) {
				const table = selection?.view(cohort.table) ?? cohort.table;
				const places = selection?.placesOf(cohort.table);
				const rows = places ? cohort.rows.filter((_, row) => places[row]! < places[row + 1]!) : cohort.rows;
				const weighted = weightsFrom === undefined ? undefined : readings.get(parts[weightsFrom]![0]!)!.isIn;
				for (const [at, set] of sets.entries())
					readings.set(parts[index]![at]!, readingOf(set, table, rows, slice.rows, weighted));
			}
			return readings;
		},
	};
}

/** Traces a job's columns to the registered ones. */
function originsIn(schema: DatasetSchema) {
	const { derivation } = schema;
	const compiled = derivation ? compileDerivation(derivation) : { derived: new Map(), where: undefined };
	const label = labelName(schema);
	const digests =
		derivation?.columns.map((column) => ({ name: column.name, digest: digestOf(column) })) ?? [];
	return {
		isDerived: (name: string) => compiled.derived.has(name),
		/** A cohort leaves out the rows without a label. */
		cohortColumns: [
			...(compiled.where?.columns ?? []),
			...(derivation && label !== undefined ? [label] : []),
		],
		sourcesOf: (names: readonly string[]) => withSources(compiled, names).difference(compiled.derived),
		/** A digest, because the definitions can be far longer than the values that they are kept for. */
		definitionsOf(names: readonly string[]) {
			const all = withSources(compiled, names);
			return digestOf(digests.filter(({ name }) => all.has(name)));
		},
	};
}

function digestOf(value: unknown): string {
	return hash("sha256", JSON.stringify(value), "base64");
}

function partOf(
	{ subject, columns, by = [], quantities, isCurve = false, isFallback = false }: Summed,
	shared: Pick<Part, "analysis" | "isNew" | "isAccepted" | "conditions">,
	{ isDerived, sourcesOf, definitionsOf }: ReturnType<typeof originsIn>,
	setting: StudySetting,
): Part {
	const values: Value[] = [];
	const label = subject === undefined ? shared.analysis : `${subject} in ${shared.analysis}`;
	const summarized = sourcesOf(columns.filter((name) => !by.includes(name)));
	const part = { ...shared, label, isCurve, isFallback, values, sources: sourcesOf(columns), summarized };
	for (const [index, { name, column, groups, listed, cut }] of quantities.entries()) {
		const registered = column === undefined || isDerived(column) ? undefined : findColumn(setting, column);
		const key = digestOf([name, column, groups, definitionsOf(column === undefined ? columns : [column])]);
		values.push({ name, groups, listed, cut, part, index, key, registered });
	}
	return part;
}

/** The function returns the job's table of a slice, and the slice's row of each of its rows. */
function cohortReader(schema: DatasetSchema, setting: StudySetting, columns: readonly StudyColumn[]) {
	const deriver = isEffective(schema) ? new ChunkDeriver(schema) : undefined;
	const registered = readableColumns(registeredSchemaOf(schema));

	return ({ rows: size, unitStarts, codes }: Slice): { table: StudyTable; rows: Uint32Array } => {
		const unread = new Float64Array(size);
		const own = {
			rows: size,
			columns: registered.map(({ name }) => codes.get(name) ?? unread),
			labels: unread,
		};
		const { codes: all, cohort: rows } = deriver?.evaluate(own) ?? {
			codes: own,
			cohort: Uint32Array.from(unread.keys()),
		};

		let before = 0;
		const starts = unitStarts.map((start) => {
			while (before < rows.length && rows[before]! < start) before++;
			return before;
		});
		const personStarts = starts.filter((start, unit) => start !== starts[unit - 1]);
		const codesOf = (name: string) => {
			const column = all.columns[placeInRecord(setting, name)] ?? all.labels;
			return (row: number) => column[rows[row]!]!;
		};
		return { table: studyTable({ rows: rows.length, personStarts, codesOf }, columns, 0), rows };
	};
}

function readingOf(
	{ quantities }: Summed,
	table: StudyTable,
	rows: Uint32Array,
	size: number,
	weighted: Uint8Array | undefined,
): Reading {
	const cut = quantities.find((quantity) => quantity.cut)?.cut;
	const own = [...quantities, ...(cut ? [cut.whole] : [])].map((quantity) => quantity.values(table));
	const [isSelected, isIn] = [new Uint8Array(size), new Uint8Array(size)];
	const values = own.map(() => new Float64Array(size).fill(Number.NaN));
	for (let at = 0; at < rows.length; at++) {
		const row = rows[at]!;
		isSelected[row] = 1;
		if (weighted?.[row] === 0 || own.some((one) => Number.isNaN(one[at]))) continue;
		isIn[row] = 1;
		for (let j = 0; j < own.length; j++) values[j]![row] = own[j]![at]!;
	}
	return { isSelected, isIn, values: values.slice(0, quantities.length), uncut: values[quantities.length] };
}
