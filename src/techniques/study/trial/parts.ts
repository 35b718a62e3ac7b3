/** Evaluates a study and other jobs side by side, on the rows of the registered dataset. */

import { readableColumns } from "#src/data/derivation/compile.ts";
import { ChunkDeriver } from "#src/data/derivation/deriveChunk.ts";
import {
	derivationKeysOf,
	effectiveSchema,
	registeredSchemaOf,
} from "#src/data/derivation/effectiveSchema.ts";
import type { Expression } from "#src/data/expressions/expression.ts";
import { withClusterColumns } from "#src/data/features/clusterColumns.ts";
import { type DatasetSchema, isEffective, type RegisteredSchema } from "#src/data/schema.ts";
import { conditionsOf, type Selection, selectionOf } from "../cohort/selection.ts";
import type { Quantity, Summed, SummedScenarios } from "../contract/summed.ts";
import type { StudyColumn, StudySetting, StudyTable } from "../contract/table.ts";
import { findColumn } from "../formula/columns.ts";
import { startsAmong } from "../formula/frame.ts";
import { buildClampingSetting, kindOf } from "../job/analyses.ts";
import { findWeightSource } from "../job/kinds.ts";
import { recallSetting } from "../job/storedSetting.ts";
import type { ResolvedStudyJob } from "../job/studyJob.ts";
import { type Coding, hasUnion, isUnionOfLevels } from "../recoding/codings.ts";
import { placeInRecord, studyTable } from "../rounds/studyTable.ts";
import { digestOf } from "./digest.ts";
import type { AnalysisName, PartName } from "./facts.ts";
import { type Origins, traceOrigins } from "./origins.ts";
import type { OtherJob, Summary } from "./question.ts";
import { listSummarySets, writeCondition } from "./summaries.ts";
import { summedBy } from "./summed.ts";

/** Some units of the registered dataset, with the codes of the columns that any job needs. */
export interface Rows {
	readonly rows: number;
	readonly unitStarts: Uint32Array;
	readonly codes: ReadonlyMap<string, Float64Array>;
}

/** One set of rows of one analysis. */
export interface Part {
	/** Parts with one key have the same rows and values, in any job. */
	readonly key: string;
	/** The index of its analysis in the job. */
	readonly place: number;
	readonly name: PartName;
	/** Whether it belongs to the study on trial. */
	readonly isNew: boolean;
	/** Whether it belongs to a job that this organization has accepted. */
	readonly isAccepted: boolean;
	/** See {@link Summed}. */
	readonly isCurve: boolean;
	readonly isFallback: boolean;
	readonly gives: Summed["gives"];
	/** Its dataset's name. Absent unless it belongs to a study, which the gate can round. */
	readonly gated?: string | undefined;
	/** The columns of the propensity model that gives its weights, if any does. */
	readonly weighting: string;
	readonly values: readonly Value[];
	/** The registered columns that its values are computed from. */
	readonly sources: ReadonlySet<string>;
	/** The same, without those that only divide a summary into groups. */
	readonly summarized: ReadonlySet<string>;
	/** The registered columns by which its analysis selects rows. */
	readonly conditions: ReadonlySet<string>;
	/** How its inputs and conditions divide the levels of registered columns. */
	readonly codings: readonly Coding[];
	/** Whether its job's tables hide a rare level together with those that the job merges it with. */
	readonly hidesMergedLevels: boolean;
	readonly scenarios: Scenarios | undefined;
	readonly readJob: TriedJob["read"];
}

/** See `SummedScenarios`. */
interface Scenarios {
	/** Equal for standardizations of the same registered columns by the same registered columns. */
	readonly family: string;
	readonly estimates: readonly string[];
	readonly outcome: Value;
	readonly terms: readonly Value[];
	readonly fixed: readonly Value[];
}

export interface Value
	extends Pick<
		Quantity,
		"name" | "groups" | "listed" | "ends" | "cut" | "isReference" | "input" | "crossed" | "role"
	> {
	readonly part: Part;
	/** Its place in the part. */
	readonly index: number;
	/** The same in all parts that compute it in the same way. */
	readonly key: string;
	/** The registered columns that it may be computed from. */
	readonly sources: ReadonlySet<string>;
	/** The registered column that it is, or of whose levels it is a union. Without one, the submitter's expression chose it. */
	readonly registered: StudyColumn | undefined;
	/** Present if it is a level of a factor that merges some levels of that column. It is equal for equal merges. */
	readonly mergeKey: string | undefined;
}

/** A part's rows and values, by the rows of a slice. */
export interface Reading {
	/** 1 if the cohort and the analysis's own conditions select the row, which may still lack a value. */
	readonly isSelected: Uint8Array;
	readonly isIn: Uint8Array;
	readonly values: readonly Float64Array[];
	/** If one of its values is an event up to a horizon, that event over the whole follow-up. */
	readonly uncut: Float64Array | undefined;
}

export type Readings = ReadonlyMap<Part, Reading>;

export interface TriedJob {
	readonly parts: readonly Part[];
	/** The registered columns that {@link read} needs. */
	readonly needed: ReadonlySet<string>;
	readonly setting: StudySetting;
	/** Values are NaN outside their part. */
	read(slice: Rows): Readings;
}

interface Analysis {
	/** All that decides its rows and values, other than the schema. */
	readonly definition: unknown;
	readonly name: AnalysisName;
	readonly sets: readonly Summed[];
	readonly selection?: Selection;
	/** Those of its own `where`. */
	readonly conditions?: readonly Expression[];
	readonly gated?: Part["gated"];
	/** Whether it has `smallLevels: merge`. */
	readonly mergesRare?: boolean;
	/** The index of the analysis whose rows alone have weights. */
	readonly weightsFrom?: number | undefined;
}

/** Returns the setting of a job that is not a study. It clamps its values, and hides no merged levels. */
export function settingFor(description: DatasetSchema): StudySetting {
	return buildClampingSetting({ data: { description }, analyses: [], privacy: { mechanism: "none" } });
}

/** @throws AlthingError if the study does not fit the schema */
export function underSchema(study: ResolvedStudyJob, registered: RegisteredSchema): ResolvedStudyJob {
	return { ...study, data: { ...study.data, description: rederived(study.data.description, registered) } };
}

function rederived(stated: DatasetSchema, registered: RegisteredSchema): DatasetSchema {
	return effectiveSchema(registered, derivationKeysOf(stated), "statistics");
}

/** @throws AlthingError if the job does not fit the schema */
export function triedOther(other: OtherJob, registered: RegisteredSchema): TriedJob {
	if ("study" in other) return triedStudy(underSchema(other.study, registered), other);

	const description = rederived(other.description, registered);
	return triedSummary({ ...other, description }, settingFor(description), other);
}

/** @param other undefined for the job on trial */
export function triedSummary(job: Summary, setting: StudySetting, other?: OtherJob): TriedJob {
	const { columns, sets } = listSummarySets(job, setting);
	const where = (job.conditions ?? []).flatMap((condition) => writeCondition(condition, setting));
	const analysis = {
		definition: [columns, where],
		name: {
			job: other?.title ?? "this job",
			entry: undefined,
			conditions: listConditions(job.description, where),
		},
		sets,
		selection: selectionOf({ where }, setting, columns),
		conditions: conditionsOf({ where }, setting),
	};
	return triedJob(job.description, setting, [analysis], other);
}

/** @param other undefined for the study on trial */
export function triedStudy(job: ResolvedStudyJob, other?: OtherJob): TriedJob {
	const setting = recallSetting(job);
	const analyses = job.analyses.map((spec, index): Analysis => {
		const { columns, selection } = kindOf(spec).cohort(spec, setting);
		const weightsFrom = findWeightSource(spec, job.analyses);
		const sources = weightsFrom === undefined ? [] : job.analyses.slice(0, weightsFrom + 1);
		return {
			definition: [spec, sources, job.levels, job.revision, job.smallestCell],
			name: {
				job: other?.title,
				entry: { index, kind: spec.kind, name: spec.name },
				conditions: listConditions(job.data.description, spec.where),
				onePerPerson: spec.onePerPerson,
			},
			sets: summedBy(spec, setting, columns),
			selection,
			conditions: conditionsOf(spec, setting),
			gated: job.data.set,
			mergesRare: spec.smallLevels !== undefined,
			weightsFrom,
		};
	});
	return triedJob(job.data.description, setting, analyses, other);
}

function listConditions({ derivation }: DatasetSchema, own: string | readonly string[] = []): string[] {
	return [derivation?.where ?? [], own].flat();
}

function triedJob(
	schema: DatasetSchema,
	setting: StudySetting,
	analyses: readonly Analysis[],
	other: OtherJob | undefined,
): TriedJob {
	const standing = { isNew: other === undefined, isAccepted: other?.isAccepted === true };
	const origins = traceOrigins(schema, setting, settingFor(registeredSchemaOf(schema)));
	const derivation = digestOf(derivationKeysOf(schema));
	const parts = analyses.map(
		(
			{ definition, name, sets, selection, conditions: own = [], gated, mergesRare = false, weightsFrom },
			place,
		) => {
			const conditions = origins.sourcesOf([...origins.cohortColumns, ...(selection?.columns ?? [])]);
			const key = digestOf([derivation, definition]);
			const codings = origins.codeSelection(own, Object.values(name.onePerPerson ?? {}));
			const weighting = analyses[weightsFrom ?? -1]?.sets[0]?.columns.toSorted().join() ?? "";
			const shared = { ...standing, place, conditions, gated, weighting, codings, readJob: read };
			return sets.map((set, at) =>
				partOf(
					set,
					{ ...shared, key: key + at, name: { analysis: name, subject: set.subject } },
					origins,
					setting,
					mergesRare,
				),
			);
		},
	);
	const names = analyses.flatMap(({ sets, selection }) => [
		...sets.flatMap(({ columns }) => columns),
		...(selection?.columns ?? []),
	]);
	const columns = setting.columns.filter(({ name }) => names.includes(name));
	const cohortIn = cohortReader(withClusterColumns(schema), setting, columns);

	function read(slice: Rows): Readings {
		const cohort = cohortIn(slice);
		const readings = new Map<Part, Reading>();
		for (const [index, { sets, selection, weightsFrom }] of analyses.entries()) {
			const table = selection?.view(cohort.table) ?? cohort.table;
			const rows = selection?.stepCount
				? selectedRows(cohort.rows, selection.placesOf(cohort.table))
				: cohort.rows;
			const weighted = weightsFrom === undefined ? undefined : readings.get(parts[weightsFrom]![0]!)!.isIn;
			for (const [at, set] of sets.entries())
				readings.set(parts[index]![at]!, readingOf(set, table, rows, slice.rows, weighted));
		}
		return readings;
	}
	return {
		parts: parts.flat(),
		needed: origins.sourcesOf([...origins.cohortColumns, ...names]),
		setting,
		read,
	};
}

/** @param places as {@link Selection.placesOf} returns them */
function selectedRows(rows: Uint32Array, places: Uint32Array): Uint32Array {
	const selected = new Uint32Array(places[rows.length]!);
	for (let at = 0; at < rows.length; at++)
		if (places[at]! < places[at + 1]!) selected[places[at]!] = rows[at]!;
	return selected;
}

function partOf(
	{
		columns,
		by = [],
		quantities,
		inputs = [],
		isCurve = false,
		isFallback = false,
		gives,
		scenarios,
	}: Summed,
	shared: Pick<
		Part,
		| "key"
		| "place"
		| "readJob"
		| "name"
		| "isNew"
		| "isAccepted"
		| "conditions"
		| "gated"
		| "weighting"
		| "codings"
	>,
	origins: Origins,
	setting: StudySetting,
	mergesRare: boolean,
): Part {
	const { isDerived, sourcesOf, digestDefinitions, coder } = origins;
	const values: Value[] = [];
	const summarized = sourcesOf(columns.filter((name) => !by.includes(name)));
	const unlisted = columns.filter((name) => !inputs.some((input) => input.columns.includes(name)));
	const own = [...inputs, ...unlisted.map((name) => ({ name, columns: [name] }))].flatMap((input) =>
		coder.codeInput(input, mergesRare),
	);
	const codings = [...own, ...shared.codings];
	const hidesMergedLevels = setting.listMergedLevels !== undefined;
	const part = {
		...shared,
		isCurve,
		isFallback,
		gives,
		values,
		sources: sourcesOf(columns),
		summarized,
		codings,
		hidesMergedLevels,
		scenarios: undefined as Part["scenarios"],
	};
	for (const [index, quantity] of quantities.entries()) {
		const { name, definition, column, input, groups } = quantity;
		const plain = column === undefined || isDerived(column) ? undefined : findColumn(setting, column);
		const union = plain ? undefined : own.find((one) => one.name === input && isUnionOfLevels(one));
		const registered = plain ?? union?.column;
		const mergeKey = union && hasUnion(union) ? union.groups!.join() : undefined;
		const read = column === undefined ? columns : [column];
		const isUnclamped = read.some((one) => "isUnclamped" in (findColumn(setting, one) ?? {}));
		const further = definition === undefined ? [] : [definition];
		const key = digestOf([name, column, groups, digestDefinitions(read), isUnclamped, ...further]);
		const reads = column === undefined ? quantity.columns : read;
		const sources = reads ? sourcesOf(reads) : part.sources;
		const { listed, ends, cut, isReference, crossed, role } = quantity;
		const stated = { name, groups, listed, ends, cut, isReference, input, crossed, role };
		values.push({ ...stated, part, index, key, sources, registered, mergeKey });
	}
	part.scenarios = scenarios && traceScenarios(scenarios, values, origins);
	return part;
}

function traceScenarios(
	{ outcome, terms, fixed, columns, estimates }: SummedScenarios,
	values: readonly Value[],
	{ sourcesOf, digestDefinitions }: Origins,
): Scenarios {
	const find = (names: readonly string[]) =>
		names.flatMap((name) => values.findLast((one) => one.name === name) ?? []);
	return {
		family: digestOf([outcome.columns, columns].map((names) => [...sourcesOf(names)].sort())),
		// The same value shifts the predictor differently if the column or its terms are defined differently.
		estimates: estimates.map((estimate) => digestOf([estimate, digestDefinitions(columns), fixed])),
		outcome: values[outcome.index]!,
		terms: find(terms),
		fixed: find(fixed),
	};
}

/** The function returns the job's table of a slice, and the slice's row of each of its rows. */
function cohortReader(schema: DatasetSchema, setting: StudySetting, columns: readonly StudyColumn[]) {
	const deriver = isEffective(schema) ? new ChunkDeriver(schema) : undefined;
	const registered = readableColumns(registeredSchemaOf(schema));

	return ({ rows: size, unitStarts, codes }: Rows): { table: StudyTable; rows: Uint32Array } => {
		const unread = new Float64Array(size);
		const own = {
			rows: size,
			columns: registered.map(({ name }) => codes.get(name) ?? unread),
			labels: unread,
		};
		const { codes: all, cohort: rows } = deriver?.evaluate(own) ?? {
			codes: own,
			cohort: new Uint32Array(size).map((_, row) => row),
		};

		const personStarts = rows.length === size ? unitStarts : findUnitStarts(rows, unitStarts);
		const codesOf = (name: string) => {
			const column = all.columns[placeInRecord(setting, name)] ?? all.labels;
			return (row: number) => column[rows[row]!]!;
		};
		return { table: studyTable({ rows: rows.length, personStarts, codesOf }, columns, 0), rows };
	};
}

/** Returns where each unit starts among some rows, if it has any of them. */
function findUnitStarts(rows: Uint32Array, unitStarts: Uint32Array): Uint32Array {
	const starts = startsAmong(rows, unitStarts);
	return starts.filter((start, unit) => start !== starts[unit - 1]);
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
	for (const row of rows) {
		isSelected[row] = 1;
		isIn[row] = weighted?.[row] ?? 1;
	}
	for (const one of own)
		for (let at = 0; at < rows.length; at++) if (Number.isNaN(one[at])) isIn[rows[at]!] = 0;

	const values = own.map((one) => {
		const spread = new Float64Array(size).fill(Number.NaN);
		for (let at = 0; at < rows.length; at++) if (isIn[rows[at]!] === 1) spread[rows[at]!] = one[at]!;
		return spread;
	});
	return { isSelected, isIn, values: values.slice(0, quantities.length), uncut: values[quantities.length] };
}
