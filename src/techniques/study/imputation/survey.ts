import type { ExactSum, Steps } from "../contract/analysis.ts";
import { cachedView, overView, together, type View } from "../contract/composition.ts";
import type { Finding } from "../contract/finding.ts";
import { sumOverBlocks } from "../contract/scan.ts";
import type { StudyColumn, StudySetting, StudyTable } from "../contract/table.ts";
import { createFinding, createRefusal } from "../findings/shared.ts";
import { designOf } from "../formula/design.ts";
import { textOf } from "../formula/syntax.ts";
import type { Design, Frame } from "../formula/types.ts";
import { type Guarded, guard, guardLength, MAX_GUARD_SUMS } from "../regression/guards.ts";
import type { Moments } from "../regression/moments.ts";
import { countUnitsWhere, isSmall, unitsByPart } from "../regression/smallCounts.ts";
import { censored } from "../survival/timeGrid.ts";
import { type Scale, scaleOf } from "./scale.ts";

/** The guards of different columns count at different times. */
export const MAX_SURVEY_SUMS = 1 + 2 * MAX_GUARD_SUMS;

export interface Subject {
	/** The model of the analysis. */
	readonly design: Design;
	readonly setting: StudySetting;
	readonly horizon: number | undefined;
	/** Whether the analysis gives each organization its own intercept or baseline hazard. */
	readonly adjustsForSites: boolean;
	/** The columns of the model's terms and strata, and the auxiliary ones. A number has `listed` levels if it is a factor. */
	readonly columns: readonly StudyColumn[];
	/** Those of them that the outcome is computed from, as in a change from baseline. They are never imputed. */
	readonly required: readonly StudyColumn[];
}

interface Level {
	/** The value that a gap gets. */
	readonly code: number;
	/** All its values, if rare levels were merged with it. */
	readonly merged?: readonly number[];
	readonly share: number;
}

export function isAtLevel(value: number, { code, merged }: Level): boolean {
	return merged?.includes(value) ?? value === code;
}

/** A column, over the rows that have a value in it. */
export interface Variable extends Moments {
	readonly column: StudyColumn;
	/** The numbers of rows with a value, and without. */
	readonly observed: number;
	readonly missing: number;
	/** For a category, a yes-no column, a factor or a number with two adjacent integer values, the levels that occur. */
	readonly levels?: readonly Level[];
	/** Whether all values are integers, and whether all are above 0. */
	readonly isWhole: boolean;
	readonly isPositive: boolean;
	readonly scale: Scale;
}

export interface Survey extends Pick<Subject, "adjustsForSites"> {
	readonly variables: readonly Variable[];
	/** The model's guards, on the rows that enter the fits. Its frames hold placeholders in the gaps. */
	readonly pool: Guarded;
	/** Whether enough units have each status for the event to be a predictor. */
	readonly hasBothStatuses: boolean;
	/** Returns the table without the values of rows that enter no fit. */
	readonly eligible: View;
	/** The sums that it took beyond {@link MAX_SURVEY_SUMS}. There is at most one for each column. */
	readonly recounts: number;
	readonly warnings: readonly Finding[];
}

/** Returns the values that a column's levels have, or undefined for a number or date that is no factor. */
export function levelCodes(column: StudyColumn): readonly number[] | undefined {
	if ("bounds" in column) return column.listed;
	return column.kind === "category" ? [...column.levels.keys()] : [0, 1];
}

export function surveyLength({ design, setting, columns }: Subject): number {
	return columns.reduce(
		(sum, one) => sum + guardLength(designOfOne(one, setting), 2),
		guardLength(design, 2),
	);
}

/** @throws AlthingError `study.unsupported`, and as {@link guard} */
export function* survey(subject: Subject): Steps<ExactSum, Survey> {
	const { design, setting, horizon, columns } = subject;
	const { few, recounts } = yield* findFewGaps(subject);
	const filled = cachedView((table) => withPlaceholders(table, columns, [...subject.required, ...few]));
	const eligible = cachedView((table) => withRowsOf(table, design.frame(filled(table))));

	const statuses = { length: 2, local: (frame: Frame) => unitsByStatus(censored(frame, horizon)) };
	const [pool, ...guarded] = (yield* together([
		overView(guard({ design, setting, extra: statuses, readsLevels: true }), (table) =>
			filled(eligible(table)),
		),
		...columns.map((column) => overView(guardOne(column, setting), eligible)),
	])) as [Guarded, ...Guarded[]];

	return {
		variables: columns.map((column, at) => ({
			...variableOf(column, guarded[at]!, pool.records, setting),
			scale: scaleOf(column.name, design),
		})),
		pool: { ...pool, frameOf: (table) => censored(pool.frameOf(filled(eligible(table))), horizon) },
		hasBothStatuses: pool.extra.every((units) => units >= setting.smallestCell),
		adjustsForSites: subject.adjustsForSites,
		eligible,
		recounts,
		warnings: few.map(({ name }) =>
			createFinding("study.not_imputed/few_missing", { column: name, smallestCell: setting.smallestCell }),
		),
	};
}

/**
 * Finds the columns that few units lack. The copies differ in the imputed rows alone, so those units would stand out.
 * Dropping them can leave few gaps in another column, so the gaps are then counted again.
 */
function* findFewGaps(subject: Subject): Steps<ExactSum, { few: StudyColumn[]; recounts: number }> {
	const { columns, required, setting } = subject;
	const few: StudyColumn[] = [];
	for (let recounts = 0; ; recounts++) {
		const gaps = yield* countGaps({ ...subject, required: [...required, ...few] });
		const found = columns.filter(
			(column, at) => !few.includes(column) && isSmall(gaps[at]!, setting.smallestCell),
		);
		few.push(...found);
		if (found.length === 0 || gaps.every((units) => units < setting.smallestCell)) return { few, recounts };
	}
}

/** Counts the units that lack each column, among the rows that have an outcome. */
function* countGaps({ design, setting, columns, required }: Subject): Steps<ExactSum, Float64Array> {
	const countsOf = (table: StudyTable) => {
		const frame = design.frame(withPlaceholders(table, columns, required));
		return columns.flatMap(({ name }) => {
			const values = table.values(name);
			return [countUnitsWhere(frame, (row) => Number.isNaN(values[frame.sourceRows[row]!]))];
		});
	};
	const totals = yield {
		name: "gaps",
		length: columns.length + 1,
		span: "counts",
		local: (table) => Float64Array.of(...countsOf(table), 0),
		*scans() {
			return Float64Array.of(...(yield* sumOverBlocks(columns.length, countsOf)), Number(setting.hasPersons));
		},
	};

	// Persons reach the blocks in another order in every pass, so their imputed values would change.
	if (totals[columns.length]! > 0) throw createRefusal("study.unsupported/streamed_persons");
	return totals;
}

function unitsByStatus(frame: Frame): Float64Array {
	return unitsByPart(frame, { parts: 2, partOf: (_, row) => Number(frame.y[row]! > 0) });
}

/** Fills the gaps with a typical value, so that the model's design shows which rows lack nothing else. */
export function withPlaceholders(
	table: StudyTable,
	columns: readonly StudyColumn[],
	except: readonly StudyColumn[],
): StudyTable {
	const dropped = except.map(({ name }) => table.values(name));
	const filled = columns.map((column) => {
		const values = table.values(column.name);
		const codes = levelCodes(column);
		const known = values.filter((value) => codes?.includes(value) ?? !Number.isNaN(value)).sort();
		const middle = "bounds" in column ? Math.round((column.bounds[0] + column.bounds[1]) / 2) : 0;
		const typical = known[known.length >> 1] ?? codes?.[0] ?? middle;
		const fill = (value: number, row: number) =>
			dropped.some((other) => Number.isNaN(other[row])) ? Number.NaN : Number.isNaN(value) ? typical : value;
		return [column.name, values.map(fill)] as const;
	});
	return withColumns(table, new Map(filled));
}

function withRowsOf(table: StudyTable, { sourceRows }: Frame): StudyTable {
	const kept = new Map<string, Float64Array>();
	const valuesOf = (name: string) => {
		const values = new Float64Array(table.rows).fill(Number.NaN);
		const own = table.values(name);
		for (const row of sourceRows) values[row] = own[row]!;
		kept.set(name, values);
		return values;
	};
	return { ...table, values: (name) => kept.get(name) ?? valuesOf(name) };
}

export function withColumns(table: StudyTable, columns: ReadonlyMap<string, Float64Array>): StudyTable {
	return { ...table, values: (name) => columns.get(name) ?? table.values(name) };
}

/** The guards take a design, which needs an outcome. This one's is always 0. */
function designOfOne(column: StudyColumn, setting: StudySetting): Design {
	const zero: StudyColumn = { name: `not ${column.name}`, kind: "number", bounds: [0, 1] };
	const [outcome, term] = [zero, column].map(({ name }) =>
		textOf({ kind: "name", name, key: "formula", position: 1 }),
	);
	const levels = levelCodes(column) && column.kind !== "category" ? `factor(${term})` : term;
	return designOf(`${outcome} ~ 0 + ${levels}`, { ...setting, columns: [zero, column] });
}

function guardOne(column: StudyColumn, setting: StudySetting): Steps<ExactSum, Guarded> {
	const local = ({ x }: Frame) => [
		x.filter((value) => !Number.isInteger(value)).length,
		x.filter((value) => value <= 0).length,
	];
	const design = designOfOne(column, setting);
	return overView(
		guard({ design, setting, guardsResponse: false, readsLevels: true, extra: { length: 2, local } }),
		(table) => ({
			...table,
			values: (name) => (name === column.name ? table.values(name) : new Float64Array(table.rows)),
			outside: () => 0,
		}),
	);
}

function variableOf(
	column: StudyColumn,
	{ design, terms, records, extra }: Guarded,
	all: number,
	{ commonLevels = [] }: StudySetting,
): Omit<Variable, "scale"> {
	const counted = {
		column,
		observed: records,
		missing: all - records,
		isWhole: extra[0] === 0,
		isPositive: extra[1] === 0,
	};
	if (!levelCodes(column)) {
		const { mean, spread } = terms[0]!;
		const [low, share] = [Math.floor(mean), mean - Math.floor(mean)];
		// Integers have the least variance if they are the two around their mean. A row with a third adds 2 / records.
		const isBinary = counted.isWhole && spread > 0 && spread * spread < share * (1 - share) + 1 / records;
		if (!isBinary) return { ...counted, mean, spread };
		const levels = [
			{ code: low, share: 1 - share },
			{ code: low + 1, share },
		];
		return { ...counted, mean: 0, spread: 1, levels };
	}

	const factor = design.factors[0]!;
	const encode = (level: string) =>
		column.kind === "category" ? column.levels.indexOf(level) : Number(level);
	const levels = factor.levels.map((level, at): Level => {
		const share = terms[at]!.mean;
		const group = commonLevels.find((one) => one.factor === factor.name && one.levels.join(" + ") === level);
		if (group === undefined) return { code: encode(level), share };
		return { code: encode(group.common), merged: group.levels.map(encode), share };
	});
	return { ...counted, mean: 0, spread: 1, levels };
}
