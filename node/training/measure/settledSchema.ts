/**
 * Closes an open schema with the members' noisy histograms, by the rules that one organization's measurement follows. This
 * is post-processing. Every member must get the same schema from the same answer.
 */
import { AlthingError } from "#crypto/error.ts";
import { bucketOfText } from "#src/data/features/buckets.ts";
import {
	type CategoryColumn,
	columnsOf,
	type DatedColumn,
	type FeatureColumn,
	isDated,
} from "#src/data/features/featureColumns.ts";
import type { CycleName } from "#src/data/features/timestamps.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { formatOption } from "#src/shell.ts";
import type { ColumnCounts, ColumnsAnswer } from "#src/techniques/queries/columnGrids.ts";
import type { TrainingTerms } from "#src/techniques/queries/followedBy.ts";
import { codeColumnsAmong, cyclesFor, REPEATED_SHARE } from "../../data/describing/richColumns.ts";
import {
	type Bulk,
	dateBounds,
	dateBulk,
	type NoisyCells,
	numberBounds,
	numberBulk,
	smallLabelBounds,
	typicalDate,
	typicalNumber,
} from "../../data/measuring/ranges.ts";
import { isOpen } from "../agree/openSchema.ts";

type NumberColumn = Extract<FeatureColumn, { kind: "number" }>;

/** If a histogram shows a smaller share of a column's values, bounds from it could clamp many. */
const MIN_SEEN_SHARE = 0.75;
/** Beside zeros, this many unseen values are neither noise nor the ones of a flag, which would fill their cell. */
const HIDDEN_SIGMAS = 5;
/** Noise alone lifts one of a column's buckets above this many standard errors in fewer than one column of 10,000. */
const UNNAMED_SIGMAS = 5.5;
/** With fewer records per standard error, a label's histogram may hide its tails. */
const AMPLE_UNITS_PER_SIGMA = 50;
/** The product of records and epsilon that the codes of one column need. */
const SIGNAL_PER_CODE_COLUMN = 1000;
const DAYS_IN_YEAR = 365.25;

type Buckets = readonly { readonly bucket: number; readonly count: number }[];

interface Settled {
	readonly column: FeatureColumn;
	/** The noisy number of records from which the model could learn the column's codes. */
	readonly codeRecords?: number;
	/** Whether a frequent category has no name, so that the column keeps its codes however small the table is. */
	readonly needsCodes?: boolean;
}

/** What the answer says of one column. All counts are noisy. */
interface Evidence {
	readonly sigma: number;
	/** The number of records or persons with a value. */
	readonly present: number;
	/** The product of all records or persons and epsilon. */
	readonly signal: number;
}

/**
 * A column whose histogram shows too little stays open. A category lists only the proposer's names, and codes serve all
 * other values.
 * @throws AlthingError `train.too_few_records` if that column is the label
 */
export function settleSchema(
	open: DatasetSchema,
	{ label, epsilon }: TrainingTerms,
	answer: ColumnsAnswer,
): DatasetSchema {
	const counted = new Map(answer.columns.map((one) => [one.column, one]));
	const sigma = answer.standardError;
	const units = countPresent(counted.get(label)!, sigma) + Math.max(0, counted.get(label)!.missing);
	const signal = units * epsilon;

	const settled = columnsOf(open.features).map((column): Settled => {
		const counts = counted.get(column.name);
		if (counts === undefined) return { column };

		const evidence = { sigma, present: units - Math.max(0, counts.missing), signal };
		if (counts.grid === "buckets") return weighUnnamed(column as CategoryColumn, counts.buckets, evidence);
		if (!isOpen(column)) return { column };
		const cells = { counts: counts.counts, sigma };
		if (isDated(column)) return { column: settleDate(column, cells, evidence) };
		if (column.name === label) return { column: settleLabel(column as NumberColumn, cells) };
		return { column: settleNumber(column as NumberColumn, cells, evidence), codeRecords: evidence.present };
	});

	const candidates = settled.flatMap(({ column, codeRecords: records }) =>
		"codes" in column && records ? { name: column.name, isText: column.kind === "category", records } : [],
	);
	const coded = codeColumnsAmong(candidates, Math.floor(signal / SIGNAL_PER_CODE_COLUMN));
	for (const { column, needsCodes } of settled) if (needsCodes) coded.add(column.name);
	const columns = settled.map(({ column }) => (coded.has(column.name) ? column : withoutCodes(column)));
	return { ...open, features: { scale: open.features.scale, columns } };
}

/** Returns the columns of an open schema that {@link settleSchema} can change: their bounds, or whether they keep their codes. */
export function listSettledColumns({ features }: DatasetSchema): string[] {
	return columnsOf(features).flatMap((column) => (isOpen(column) || "codes" in column ? column.name : []));
}

/** Returns the noisy number of records or persons in the cells of a column that stand out. */
export function countPresent(counts: ColumnCounts, sigma: number): number {
	if (counts.grid === "buckets") return counts.buckets.reduce((sum, { count }) => sum + count, 0);
	return (counts.grid === "years" ? dateBulk : numberBulk)({ counts: counts.counts, sigma })?.count ?? 0;
}

/** A category without values keeps its codes, because it has nothing else. */
function withoutCodes(column: FeatureColumn): FeatureColumn {
	if (!("codes" in column) || (column.kind === "category" && column.values.length === 0)) return column;
	const { codes: _, ...plain } = column;
	return plain;
}

/** Finds out how many of the members' records hold categories that the proposal does not name. */
function weighUnnamed(column: CategoryColumn, buckets: Buckets, evidence: Evidence): Settled {
	if (!column.codes) return { column };

	const named = new Set(column.values.map(bucketOfText));
	const listed = buckets.filter(({ bucket }) => named.has(bucket));
	const needsCodes = buckets.some(
		({ bucket, count }) => !named.has(bucket) && count > UNNAMED_SIGMAS * evidence.sigma,
	);
	return { column, ...countUnlisted(listed, evidence), needsCodes };
}

function countUnlisted(listed: Buckets, { sigma, present }: Evidence): Pick<Settled, "codeRecords"> {
	const unlisted = listed.reduce((rest, { count }) => rest - count, present);
	// The number of records is itself a sum of a few noisy counts.
	const isClear =
		unlisted > Math.max(REPEATED_SHARE.texts * present, 2.5 * sigma * Math.sqrt(listed.length + 4));
	return isClear ? { codeRecords: unlisted } : {};
}

function settleDate(column: DatedColumn, cells: NoisyCells, { present, signal }: Evidence): DatedColumn {
	const bulk = keepIfMostlySeen(dateBulk(cells), present);
	const bounded = bulk ? { ...column, bounds: dateBounds(bulk), missing: typicalDate(bulk) } : column;
	if (column.kind === "date") return bounded;

	const moments = Number(column.parts?.includes("hour") ?? true);
	const spanYears = bulk && (bulk.span[1] - bulk.span[0]) / DAYS_IN_YEAR;
	const forms = { name: column.name, days: 1 - moments, moments, annotated: 0, spanYears };
	return withCycles(bounded, cyclesFor(forms, signal));
}

/** Returns a timestamp with these parts, or a date if there are none. */
function withCycles(column: DatedColumn, parts: CycleName[]): DatedColumn {
	const { parts: _, ...dated } = column as DatedColumn & { parts?: unknown };
	return parts.length === 0 ? { ...dated, kind: "date" } : { ...dated, kind: "timestamp", parts };
}

function settleNumber(column: NumberColumn, cells: NoisyCells, { present }: Evidence): NumberColumn {
	const bulk = numberBulk(cells);
	if (bulk === undefined) return column;

	const { spacing: _, ...even } = column;
	const missing = typicalNumber(bulk);
	const showsOnlyZeros = bulk.span[0] === 0 && bulk.filledCells === 1;
	const hidesScale = showsOnlyZeros && present - bulk.count > HIDDEN_SIGMAS * cells.sigma;
	return keepIfMostlySeen(bulk, present) && !hidesScale
		? { ...even, bounds: numberBounds(bulk, cells), missing }
		: { ...column, missing };
}

function settleLabel({ spacing: _, ...column }: NumberColumn, cells: NoisyCells): NumberColumn {
	const bulk = numberBulk(cells);
	if (bulk === undefined)
		throw new AlthingError(
			"train.too_few_records",
			`The members have too few records to find the range of label "${column.name}" at this epsilon. Propose the training again with ${formatOption("--bounds", `${column.name}=MIN,MAX`)}.`,
			{ column: column.name },
		);

	const boundsOf = bulk.count < AMPLE_UNITS_PER_SIGMA * cells.sigma ? smallLabelBounds : numberBounds;
	return { ...column, bounds: boundsOf(bulk, cells), missing: typicalNumber(bulk) };
}

function keepIfMostlySeen(bulk: Bulk | undefined, present: number): Bulk | undefined {
	return bulk !== undefined && bulk.count >= MIN_SEEN_SHARE * present ? bulk : undefined;
}
