/**
 * Fine and Gray's (1999) model of a subdistribution hazard, stratified by organization (Zhou and others, 2011). A row
 * with a competing event stays in the later risk sets, weighted by the chance that it would not have been censored since.
 * Each participant estimates that chance from its own records, so the model takes the same sums as a Cox model.
 */
import { AlthingError } from "../../../../crypto/error.ts";
import { type Scans, scanTable } from "../contract/scan.ts";
import type { StudyColumn, StudySetting, StudyTable } from "../contract/table.ts";
import { columnOf, groupingOf, refuseUnknown } from "../formula/columns.ts";
import { levelIndex } from "../formula/numbers.ts";
import { parseFormula } from "../formula/parse.ts";
import { outcomeOf } from "../formula/response.ts";
import { argumentsOf, type SyntaxOf } from "../formula/syntax.ts";
import { columnsIn } from "../formula/variables.ts";
import type { Guarded } from "../regression/guards.ts";
import type { Point } from "../regression/newton.ts";
import { type Baselines, cached } from "./baselines.ts";
import { findOwnCells, type OwnCells, readRisks, sumGroups } from "./ownCells.ts";
import type { StreamedRisks } from "./partialLikelihood.ts";

export interface CompetingEvents {
	readonly column: StudyColumn;
	readonly levels: readonly string[];
	/** By row of the table: 1 if it ended in a competing event, and otherwise 0. */
	values(table: StudyTable): Float64Array;
}

/**
 * Reads the key `competing`.
 * @param formula a valid one, with `Surv(time, event)`
 * @throws AlthingError `job.invalid`
 */
export function findCompetingEvents(
	formula: string,
	stated: readonly (string | number)[],
	setting: StudySetting,
): CompetingEvents {
	const invalid = (message: string) => new AlthingError("job.invalid", message);
	const response = parseFormula(formula).response as SyntaxOf<"call">;
	const names = columnsIn(argumentsOf(response, ["time", "event"], "Write Surv(time, event).")[1]!, setting);
	if (names.length !== 1)
		throw invalid(
			'`competing` lists levels of the event\'s column, so the event must be defined by a single column, as in Surv(days, status == "dead"). Combine the causes in a derived column.',
		);

	const column = columnOf(setting, names[0]!);
	const { levels, values } = groupingOf(column);
	const isEvent = outcomeOf(response, setting, { survival: true }).response.values;
	const indices = stated.map((level) => {
		const index = levelIndex(column, levels, String(level));
		if (index < 0) throw refuseUnknown(`"${column.name}" has no level "${level}".`, String(level), levels);

		const code = "bounds" in column ? Number(levels[index]) : index;
		const read = (name: string) => Float64Array.of(name === column.name ? code : 0);
		const row = { rows: 1, values: read, codes: read, outside: () => 0, organization: 0 };
		if (isEvent({ ...row, unitStarts: Uint32Array.of(0, 1) })[0] === 0) return index;
		throw invalid(
			`The formula counts "${level}" as its event, or drops such rows, so it cannot be a competing event. Compare the column with the cause of interest, as in Surv(days, status == "dead"), and list only the other causes.`,
		);
	});
	return {
		column,
		levels: levels.filter((_, index) => indices.includes(index)),
		values: (table) => values(table).map((level) => Number(indices.includes(level))),
	};
}

export function subdistributionBaselines(pool: Guarded, competing: CompetingEvents): Baselines {
	const cellsOf = cached((table) => scanTable(findOwnCells(pool, false), table));
	const at = (point: Point) => ({
		inMemory(table: StudyTable) {
			const { totals, ownWeight, risksIn } = scanTable(sumRisks(cellsOf(table), competing, point), table);
			const risks = risksIn(table);
			return [{ ...risks, sets: { ...risks.sets, eventWeight: ownWeight } }, totals] as const;
		},
		*streamed() {
			return yield* sumRisks(yield* findOwnCells(pool, true), competing, point);
		},
	});
	return { warnings: [], at };
}

/** A row with a competing event is in the group that `CellTotals.uncensored` describes. */
function* sumRisks(own: OwnCells, competing: CompetingEvents, point: Point): Scans<StreamedRisks> {
	const [p, cells] = [point.beta.length, own.times.length];
	const risksIn = cached((block) => {
		const [frame, isCompeting] = [own.frameOf(block), competing.values(block)];
		const risks = readRisks(own, frame, point);
		for (const [row, source] of frame.sourceRows.entries())
			if (isCompeting[source] === 1) risks.sets.group[row]! += 2 * cells;
		return risks;
	});
	const { rows, ...totals } = yield* sumGroups(own, { p, groups: 4 * cells }, risksIn);

	const uncensored = estimateUncensored(rows, totals.carry);
	const sums = keepCompetingAtRisk(totals.sums, uncensored, p + 1);
	return { p, risksIn, ownWeight: totals.eventWeight, totals: { ...totals, sums, uncensored } };
}

/**
 * Returns the factors of Kaplan and Meier's estimate of the time to censoring. As in R's `finegray`, it ignores the
 * weights, and at a tie the events of all causes leave first.
 * @param rows by group
 */
function estimateUncensored(rows: Float64Array, carry: Float64Array): Float64Array {
	const cells = carry.length;
	const uncensored = new Float64Array(cells);
	for (let cell = cells - 1, later = 0; cell >= 0; cell--) {
		later *= carry[cell]!;
		const censored = rows[2 * cell + 1]!;
		if (later > 0) uncensored[cell] = later / (later + censored);
		later += rows[2 * cell]! + censored + rows[2 * (cells + cell) + 1]!;
	}
	return uncensored;
}

/** Moves the risks of the competing events into the censored groups. They leave in parts, as other rows are censored. */
function keepCompetingAtRisk(sums: Float64Array, uncensored: Float64Array, width: number): Float64Array {
	const kept = sums.slice(0, 2 * uncensored.length * width);
	const staying = new Float64Array(width);
	for (const [cell, share] of uncensored.entries())
		for (let j = 0; j < width; j++) {
			const at = (2 * cell + 1) * width + j;
			const present = staying[j]! + sums[kept.length + at]!;
			kept[at]! += present * (1 - share);
			staying[j] = present * share;
		}
	return kept;
}
