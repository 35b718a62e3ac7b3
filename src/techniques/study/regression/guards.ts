/**
 * The first sums of an exact fit. They count records and measure each column alone, and refuse the fit before any sum
 * that relates one column's values to another's. The guards stop accidents, not a member that attacks.
 */

import { hasCode } from "#crypto/error.ts";
import type { ExactSum, RowWeights, Steps } from "../contract/analysis.ts";
import type { Finding } from "../contract/finding.ts";
import type { ClusterCount } from "../contract/fits.ts";
import { splitByLengths } from "../contract/lists.ts";
import { type Scans, scansOf, valuesFrom } from "../contract/scan.ts";
import type { StudySetting, StudyTable } from "../contract/table.ts";
import { createFinding, createRefusal } from "../findings/shared.ts";
import { findColumn, formsGroups } from "../formula/columns.ts";
import { NO_FAULTS } from "../formula/followUp.ts";
import type { Design, Frame } from "../formula/types.ts";
import type { Moments } from "./moments.ts";
import { listNearPairs } from "./nearCopies.ts";
import { TermRefusal } from "./refusedTerm.ts";
import {
	factorPartitions,
	isSmall,
	nonzeroPartition,
	type Partition,
	refuseFewUnits,
	refuseManyParameters,
	unitsByPart,
	type Variable,
} from "./smallCounts.ts";
import {
	MAX_VALUE_GUARD_SUMS,
	measure,
	type Pool,
	refuseConcentratedWeights,
	refuseRareValues,
} from "./valueGuards.ts";

export const MAX_GUARD_SUMS = 3 + MAX_VALUE_GUARD_SUMS;

export interface GuardOptions {
	readonly design: Design;
	readonly setting: StudySetting;
	/** Inverse-probability weights. */
	readonly weights?: RowWeights | undefined;
	/** Whether the rules cover the response. By default they do, except in a survival design. */
	readonly guardsResponse?: boolean;
	/** Whether the rules also apply at each organization. By default they do if a term is `site()`. */
	readonly perOrganization?: boolean;
	/** Whether the analysis reads each factor's own levels, so that a term that compares them is no remedy for a rare one. */
	readonly readsLevels?: boolean;
	/** Further partitions of the rows in which no part may be small. */
	readonly partitions?: readonly Partition[];
	/** Further counts to add with those of the levels. */
	readonly extra?: { readonly length: number; local(frame: Frame, table: StudyTable): ArrayLike<number> };
}

export interface Guarded extends Pool {
	/** Without its empty levels. `frameOf` returns its frames. */
	readonly design: Design;
	/** Persons, or records if the schema names no person. */
	readonly units: number;
	readonly dropped: number;
	/** Present once the guards of `cluster()` have passed. */
	readonly errorClusters?: ClusterCount;
	readonly extra: Float64Array;
	/** One for each of the design's terms. */
	readonly terms: readonly Moments[];
	/** Zeros unless the rules cover the response. */
	readonly response: Moments;
	readonly offset: Moments;
	readonly weight: Moments;
	readonly warnings: readonly Finding[];
}

const ZERO: Moments = { mean: 0, spread: 0 };
const ONE: Moments = { mean: 1, spread: 0 };

/** Returns the words of the longest sum of {@link guard}, for `maxLength`. */
export function guardLength(design: Design, extraLength = 0): number {
	const cells = factorPartitions(design).reduce((sum, { parts }) => sum + parts, 0);
	const faults = design.time?.faults.length ?? 0;
	return 2 + faults + extraLength + design.columns.length + cells + 4 * (design.terms.length + 3);
}

/** @throws AlthingError `study.disclosive` or `study.empty_level` */
export function* guard(options: GuardOptions): Steps<ExactSum, Guarded> {
	const { design, perOrganization = design.usesSite && design.time === undefined } = options;
	if (perOrganization) yield* guardEachOrganization(options);
	return yield* applyRules(options, (counts) => design.withoutEmptyLevels(counts));
}

/** @param reduce returns the design to fit, given the counts of its levels */
function* applyRules(
	options: GuardOptions,
	reduce?: (counts: Float64Array[]) => Design,
): Steps<ExactSum, Guarded> {
	const units = yield* countUnits(options);
	const { levels, nonzero, ...counts } = yield* count(options);
	const design = reduce?.(levels) ?? options.design;
	const variables = variablesOf({ ...options, design });
	refuseManyParameters(design.terms.filter(({ name }) => nonzero.has(name)).length, units);
	const pool: Pool = {
		records: counts.records,
		organizations: options.setting.organizations.length,
		smallestCell: options.setting.smallestCell,
		frameOf: (table) => design.frame(table, options.weights),
	};
	const all = listOf(variables);
	const known = all.map((one): Variable => (nonzero.has(one.name) ? one : { ...one, bounds: [0, 0] }));
	const measured = yield* measure(known, pool);
	const of = (variable: Variable | undefined) => variable && measured[all.indexOf(variable)];
	const weight = of(variables.weight);
	if (weight) yield* refuseConcentratedWeights(weight, pool);
	const terms = measured.slice(0, design.terms.length);
	const indicators = terms.filter(({ isIndicator, spread }) => isIndicator && spread > 0);
	const pairs = listNearPairs(indicators, pool.records, (pool.smallestCell * pool.records) / units);
	yield* refuseRareValues(measured, pairs, pool);
	return {
		...counts,
		units,
		...pool,
		design,
		terms,
		response: of(variables.response) ?? ZERO,
		offset: of(variables.offset) ?? ZERO,
		weight: weight ?? ONE,
	};
}

/** Is a sum of its own, because the counts of levels would describe each member of a tiny cohort. */
function* countUnits({ design, weights, setting }: GuardOptions): Steps<ExactSum, number> {
	const local = (table: StudyTable) => Float64Array.of(design.frame(table, weights).unitStarts.length - 1);
	const [units = 0] = yield { name: "units", length: 1, span: "counts", local };
	refuseFewUnits(units, setting.smallestCell);
	return units;
}

function* count(options: GuardOptions) {
	const { design, weights, extra } = options;
	const factors = [...factorPartitions(design, options.readsLevels), ...(options.partitions ?? [])];
	const partitions = [...factors, ...listOf(variablesOf(options)).map(nonzeroPartition)];
	const faults = design.time?.faults ?? NO_FAULTS;
	const lengths = [
		2 + faults.length,
		design.columns.length,
		extra?.length ?? 0,
		...partitions.map(({ parts }) => parts),
	];
	const local = (table: StudyTable) => {
		const frame = design.frame(table, weights);
		const pieces = [
			[frame.rows, frame.dropped, ...faults.local(table)],
			design.columns.map((column) => table.outside(column)),
			extra?.local(frame, table) ?? [],
			...partitions.map((partition) => unitsByPart(frame, partition)),
		];
		return Float64Array.from(pieces.flatMap((piece) => Array.from(piece)));
	};
	const length = lengths.reduce((sum, one) => sum + one);
	const total: Float64Array = yield { name: "counts", length, span: "counts", local } satisfies ExactSum;

	const [head, outside, own, ...parts] = splitByLengths(total, lengths);
	const [records = 0, dropped = 0, ...faulty] = head!;
	const isClamped = (column: string) =>
		!faults.columns.includes(column) || design.terms.some(({ columns }) => columns.includes(column));
	refuseSmallParts(options, partitions, parts);
	const nonzero = partitions.filter((_, p) => p >= factors.length && parts[p]![0]! > 0);
	return {
		records,
		dropped,
		extra: own!,
		warnings: [
			...faults.warnings(faulty),
			...outsideWarnings(
				design.columns.filter((column, c) => outside![c]! > 0 && isClamped(column)),
				options.setting,
			),
		],
		levels: parts.slice(0, design.factors.length),
		nonzero: new Set(nonzero.map(({ subject }) => subject)),
	};
}

/** @param units for each partition, the units in each part */
function refuseSmallParts(
	{ setting: { smallestCell } }: GuardOptions,
	partitions: readonly Partition[],
	units: readonly Float64Array[],
): void {
	const failed = units.findIndex((parts) => parts.some((count) => isSmall(count, smallestCell)));
	if (failed >= 0) throw partitions[failed]!.refuse(smallestCell, units[failed]!);
}

/** Each organization applies the rules to its own records. The sum reveals only how many failed, and on which column. */
export function* guardEachOrganization(options: GuardOptions): Steps<ExactSum, void> {
	const subjects = [
		...factorPartitions(options.design).map(({ subject }) => subject),
		...listOf(variablesOf(options)).map(({ name }) => name),
		...(options.partitions ?? []).map(({ subject }) => subject),
	];
	function* scans(): Scans<Float64Array> {
		const failures = new Float64Array(1 + subjects.length);
		const steps = applyRules(options);
		const units = yield* scansOf(steps.next().value as ExactSum);
		if (units[0] === 0) return failures;
		try {
			for (let step = steps.next(units); !step.done;) step = steps.next(yield* scansOf(step.value));
		} catch (error) {
			if (!hasCode(error, "study.disclosive")) throw error;
			failures[1 + subjects.indexOf(error.facts.subject as string)] = 1;
		}
		return failures;
	}
	const failures = yield {
		name: "organizations",
		length: 1 + subjects.length,
		span: "counts",
		...valuesFrom(scans),
	};
	const first = failures.findIndex((organizations) => organizations > 0);
	if (first < 0) return;
	const refusal = createRefusal("study.disclosive/site_term", {
		term: subjects[first - 1],
		smallestCell: options.setting.smallestCell,
		isSurvival: options.design.time !== undefined,
	});
	throw new TermRefusal("site", refusal);
}

function variablesOf({ design, weights, guardsResponse = design.time === undefined }: GuardOptions) {
	const width = design.terms.length;
	const column = (quantity: Pick<Variable, "name" | "bounds">, key: "y" | "offset" | "weight"): Variable => ({
		...quantity,
		isIndicator: key === "y" && design.response.levels !== undefined,
		at: (frame, row) => frame[key][row]!,
	});
	const weight = weights ? ({ name: "(weights)", bounds: [0, Infinity] } as const) : design.weights;
	return {
		terms: design.terms.map(
			(term, j): Variable => ({ ...term, at: (frame, row) => frame.x[row * width + j]! }),
		),
		response: guardsResponse ? column(design.response, "y") : undefined,
		offset: design.offset && column(design.offset, "offset"),
		weight: weight && column(weight, "weight"),
	};
}

function listOf({ terms, response, offset, weight }: ReturnType<typeof variablesOf>): Variable[] {
	return [...terms, response, offset, weight].filter((one) => one !== undefined);
}

/** Returns a warning for each column that has values outside the schema. */
export function outsideWarnings(columns: readonly string[], setting: StudySetting): Finding[] {
	return columns.map((column) => reportOutside(column, setting));
}

function reportOutside(name: string, setting: StudySetting): Finding {
	const column = findColumn(setting, name);
	if (column === undefined || !("bounds" in column))
		return createFinding("study.outside_bounds/category", { column: name });
	if (column.listed !== undefined) return createFinding("study.outside_bounds/listed", { column: name });
	return createFinding("study.outside_bounds/number", { column: name, formsGroups: formsGroups(column) });
}
