/**
 * Compares this organization's exact histograms with the members' noisy sum. It covers only what the proposal could not
 * show before the approval: dates, numbers without a proposed range, and categories without names. The results depend on
 * this organization's records, so they are only shown to its operator, and the node never acts on them.
 */

import { bucketName } from "#src/data/features/bucketName.ts";
import { bucketOfText } from "#src/data/features/buckets.ts";
import { isMissingMark } from "#src/data/features/cellCodes.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import { normalText } from "#src/data/features/text.ts";
import { entriesOf, fileNamer, type Mapping } from "#src/data/mapping/keys.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { ProposedRange } from "#src/jobs/keys/proposedRanges.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import {
	type ColumnCounts,
	type ColumnsAnswer,
	cellsText,
	EDGES,
	FILLED_BUCKET,
} from "#src/techniques/queries/columnGrids.ts";
import type { Proposal } from "#src/techniques/queries/proposal.ts";
import type { OwnFindings } from "../../api/jobs/jointTraining.ts";
import { PUBLIC_WORDS } from "../../data/describing/publicWords.ts";
import type { SeenFile } from "../match/matchFile.ts";
import { findCoarseRange } from "../match/ranges.ts";
import { percent, quoted } from "../match/warningText.ts";
import { MIN_NAMED_UNITS } from "../options.ts";

/** This organization's texts by column and bucket. */
export type OwnTexts = ReadonlyMap<string, ReadonlyMap<number, string>>;

/** A cell is peculiar if it is this many times as common here as elsewhere. One other member of two stays well below. */
const PECULIAR_RATIO = 4;
/** The share of a column's values that must be peculiar. Populations differ too, so a range needs more than a spelling. */
const PECULIAR_SHARE = { range: 0.5, spelling: 0.15 };
/** Counts are compared with this many standard errors of benefit of the doubt. */
const DOUBT = 2.5;

interface Compared {
	/** By cell: this organization's exact count, and the others' noisy one. */
	readonly cells: readonly { readonly cell: number; readonly own: number; readonly others: number }[];
	readonly own: number;
	readonly others: number;
}

/** Returns the most frequent text of each bucket that enough of the file's first records hold, after its mapping. */
export function collectOwnTexts(
	schema: DatasetSchema,
	mapping: Mapping,
	{ cells }: Pick<SeenFile, "cells">,
): OwnTexts {
	const [inFile, entries] = [fileNamer(mapping), entriesOf(mapping)];
	const categories = columnsOf(schema.features).filter(({ kind }) => kind === "category");
	return new Map(
		categories.map(({ name }) => {
			const meant = new Map(Object.entries(entries.get(name)?.values ?? {}));
			const texts = [...(cells.get(inFile(name)) ?? [])]
				.filter(([text, count]) => count >= MIN_NAMED_UNITS && !isMissingMark(normalText(text)))
				.sort(([, a], [, b]) => a - b)
				.map(([text]) => normalText(text));
			return [name, new Map(texts.map((text) => [bucketOfText(meant.get(text) ?? text), text]))];
		}),
	);
}

/** Returns the own texts of a hashed category's buckets, and of the categories that a column with `codes` does not list, the most frequent first. */
export function listBucketLabels(
	schema: DatasetSchema,
	texts: OwnTexts,
): NonNullable<OwnFindings["bucketLabels"]> {
	return columnsOf(schema.features).flatMap((column) => {
		if (column.kind !== "category") return [];
		const own = texts.get(column.name) ?? new Map<number, string>();
		const listed = column.values.map(bucketOfText);
		const unlisted = column.codes ? [...own.keys()].filter((bucket) => !listed.includes(bucket)) : [];
		const buckets = [...(column.hashed ? listed : []), ...unlisted.reverse()];
		return buckets.flatMap((bucket) => {
			const text = own.get(bucket);
			return text === undefined ? [] : { column: column.name, bucket: bucketName(bucket), text };
		});
	});
}

/** What the measurement shows beyond the proposal. */
export interface Differences {
	/** A warning, with its remedy, for each date or hashed category that differs. */
	readonly warnings: string[];
	/** The other members' ranges of the numbers for which the proposal had none, for the matcher. */
	readonly ranges: ProposedRange[];
}

/** @param own the same query's exact counts here, which are part of `pooled` */
export function findDifferences(
	own: ColumnsAnswer,
	pooled: ColumnsAnswer,
	{ schema, ranges: proposed }: Proposal,
	texts: OwnTexts,
): Differences {
	const sigma = pooled.standardError;
	const hashed = columnsOf(schema.features).flatMap((one) => ("hashed" in one && one.hashed ? one.name : []));
	const found: Differences = { warnings: [], ranges: [] };
	for (const [place, here] of own.columns.entries()) {
		const compared = compareCells(here, pooled.columns[place]!, sigma);
		if (compared.own < MIN_NAMED_UNITS || compared.others < 2 * FILLED_BUCKET * sigma) continue;

		const { column, grid } = here;
		if (grid === "years") found.warnings.push(...describePeriodDifference(column, compared, sigma));
		else if (hashed.includes(column))
			found.warnings.push(...describeSpellingDifference(column, compared, sigma, texts.get(column)));
		else if (grid === "magnitudes" && !proposed.some((range) => range.column === column))
			found.ranges.push({ column, ...findOthersRange(compared, sigma) });
	}
	return found;
}

function findOthersRange({ cells }: Compared, sigma: number) {
	const findOuterEdge = (cell: number) => {
		const [from, to] = [EDGES.magnitudes[cell]!, EDGES.magnitudes[cell + 1]!];
		return from > 0 ? to : from;
	};
	const clear = cells.filter(({ others }) => others > 3 * sigma);
	return findCoarseRange(clear.map(({ cell, others }) => [findOuterEdge(cell), others]));
}

function compareCells(here: ColumnCounts, pooled: ColumnCounts, sigma: number): Compared {
	const countsOf = (one: ColumnCounts) =>
		new Map(
			one.grid === "buckets" ? one.buckets.map(({ bucket, count }) => [bucket, count]) : one.counts.entries(),
		);
	const [ownCounts, allCounts] = [countsOf(here), countsOf(pooled)];

	const cells = [...new Set([...ownCounts.keys(), ...allCounts.keys()])].map((cell) => {
		const own = ownCounts.get(cell) ?? 0;
		// A bucket that is not listed may be just below the threshold.
		return { cell, own, others: Math.max(0, (allCounts.get(cell) ?? FILLED_BUCKET * sigma) - own) };
	});
	const clear = cells.filter(({ cell, others }) => allCounts.has(cell) && others > 3 * sigma);
	return { cells, own: sumOf(cells.map(({ own }) => own)), others: sumOf(clear.map(({ others }) => others)) };
}

/** Returns the cells that are clearly more common here than at the other members. */
function findPeculiarCells({ cells, own, others }: Compared, sigma: number): Compared["cells"] {
	return cells.filter((one) => one.own / own > (PECULIAR_RATIO * (one.others + DOUBT * sigma)) / others);
}

function describePeriodDifference(column: string, compared: Compared, sigma: number): string[] {
	const share = sumOf(findPeculiarCells(compared, sigma).map(({ own }) => own)) / compared.own;
	if (share < PECULIAR_SHARE.range) return [];

	const here = describeYears(compared.cells.map(({ own }) => own));
	const there = describeYears(compared.cells.map(({ others }) => (others > 3 * sigma ? others : 0)));
	return [
		`Column "${column}" is mostly ${here} here, but ${there} at the other members. If the periods should agree, check the file's dates, and specify the order of day, month and year with --date-format.`,
	];
}

/** Names the years from the tenth to the ninetieth percentile. */
function describeYears(counts: readonly number[]): string {
	const findCell = (share: number) => {
		let left = share * sumOf(counts);
		for (const [cell, count] of counts.entries()) {
			if (count > left) return cell;
			left -= count;
		}
		return counts.length - 1;
	};
	return cellsText("years", findCell(0.1), findCell(0.9));
}

/** Another spelling leaves buckets that only this organization fills, and buckets that only the others fill. */
function describeSpellingDifference(
	column: string,
	compared: Compared,
	sigma: number,
	texts: ReadonlyMap<number, string> = new Map(),
): string[] {
	const alone = compared.cells
		.filter(({ own, others }) => own >= MIN_NAMED_UNITS && others <= 3 * sigma && own > 3 * sigma)
		.filter(({ own }) => (own / compared.own) * compared.others > (3 + DOUBT) * sigma)
		.sort((a, b) => b.own - a.own);
	const lacked = compared.cells
		.filter(({ own, others }) => own === 0 && others > FILLED_BUCKET * sigma)
		.sort((a, b) => b.others - a.others);
	const share = sumOf(alone.map(({ own }) => own)) / compared.own;
	if (share < PECULIAR_SHARE.spelling || lacked.length === 0) return [];

	const ours = alone.map(({ cell }) => texts.get(cell) ?? bucketName(cell));
	const theirs = lacked.map(({ cell, others }) => {
		const word = PUBLIC_WORDS.find((one) => bucketOfText(one) === cell);
		return `${bucketName(cell)} (${percent(others / compared.others)}${word === undefined ? "" : `, probably "${word}"`})`;
	});
	const more = theirs.length > 5 ? ` and ${theirs.length - 5} more` : "";
	return [
		`Column "${column}" has values that the other members lack, in ${percent(share)} of its cells: ${quoted(ours)}. The other members have ${theirs.slice(0, 5).join(", ")}${more}, which you lack. If the values mean the same, ask how the others spell them, and translate yours with the mapping \`${JSON.stringify(column)}: { values: { ${JSON.stringify(ours[0])}: THEIR_VALUE } }\`.`,
	];
}
