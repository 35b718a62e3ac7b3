/** Chooses the groups of cells that a model keeps: those that stand out from the noise, as far as its cells reach. */
import { hasTables, MAX_CODED, MAX_TABLES, TABLE_CELLS } from "../../job/additiveChoice.ts";
import type { AdditiveState } from "../additiveState.ts";
import { cellCount, type Group } from "../cells/groups.ts";
import { unitCount } from "../cellUnits.ts";
import type { Terms } from "../terms.ts";
import { cellsInRound } from "./cellSums.ts";
import { evidenceOf } from "./shrinkage.ts";

/** A group stands out if its evidence has this many standard deviations. */
const THRESHOLD = 3;
/** What the most promising group gets for free: codes until the joint fit ends, and tables in their test and after it. */
const PRIOR_SIGMAS = { codes: 2, testedTables: 2, tables: 1 };
/** After each round but the first, this share of the tables stays in the test (Karnin et al. 2013). */
const SURVIVING = 0.7;

interface Judged {
	readonly group: Group;
	readonly sigmas: number;
	readonly gain: number;
}

function judged(terms: Terms, state: AdditiveState, groups: readonly Group[], priorSigmas: number): Judged[] {
	return groups.map((group) => {
		const { sigmas, gain } = evidenceOf(terms, state, group, 1, group.axes.length === 2);
		return { group, sigmas: sigmas + priorSigmas * Math.sqrt(group.prior), gain };
	});
}

function bestOf(groups: readonly Judged[]): Judged[] {
	return groups.filter(({ sigmas }) => sigmas > THRESHOLD).sort((one, other) => other.gain - one.gain);
}

/** Returns the best groups of codes. Those with too many buckets lose their rarest. */
export function chosenCodes(terms: Terms, state: AdditiveState, tested: readonly Group[]): Group[] {
	const best = bestOf(judged(terms, state, tested, PRIOR_SIGMAS.codes)).slice(0, MAX_CODED);

	// The groups divide the cells equally, and a small one leaves its rest to the larger ones.
	let room = terms.cells - (hasTables(terms.cells) ? TABLE_CELLS : 0);
	return best
		.map(({ group }) => group)
		.sort((one, other) => cellCount(one.axes) - cellCount(other.axes))
		.map((group, place) => {
			const cut = withCells(terms, group, Math.floor(room / (best.length - place)));
			room -= cellCount(cut.axes);
			return cut;
		});
}

/** Merges the last buckets of a group of codes into the cell of all other rows. It has no weights yet. */
function withCells({ outputs }: Terms, group: Group, cells: number): Group {
	const [axis] = group.axes;
	if (axis?.kind !== "buckets" || cellCount(group.axes) <= cells) return group;

	// A group states one noise for all cells. Unscaled, that of many empty buckets would pass for records.
	const scale = 1 / Math.sqrt(cellCount(group.axes) - cells + 1);
	const merged = (values: Float64Array, size: number) => {
		const kept = values.slice(0, cells * size);
		for (let at = kept.length; at < values.length; at++)
			kept[(cells - 1) * size + (at % size)]! += values[at]!;
		return kept.map((sum, at) => (at < (cells - 1) * size ? sum : scale * sum));
	};
	const weights = new Float64Array(cells * outputs);
	return {
		...group,
		axes: [{ ...axis, buckets: axis.buckets.slice(0, cells - 1) }],
		weights,
		meanWeights: weights,
		residuals: merged(group.residuals, outputs),
		curvatures: merged(group.curvatures, 1),
		...(group.counts && { counts: { ...group.counts, shares: group.counts.shares.slice(0, cells - 1) } }),
	};
}

/** Returns the groups of codes that their fit has confirmed. */
export function confirmedCodes(terms: Terms, state: AdditiveState, kept: readonly Group[]): Group[] {
	return bestOf(judged(terms, state, kept, 0)).map(({ group }) => group);
}

/** Returns the tables that stay in the test after a round. */
export function survivingTables(terms: Terms, state: AdditiveState, tested: readonly Group[]): Group[] {
	return judged(terms, state, tested, PRIOR_SIGMAS.testedTables)
		.sort((one, other) => other.sigmas - one.sigmas)
		.slice(0, Math.max(MAX_TABLES + 1, Math.ceil((state.sums === 0 ? 1 : SURVIVING) * tested.length)))
		.map(({ group }) => group);
}

/** Returns the best tables that fit beside the codes, in the network and in a round's sum. */
export function chosenTables(
	terms: Terms,
	state: AdditiveState,
	tested: readonly Group[],
	codes: readonly Group[],
): Group[] {
	const tables: Group[] = [];
	for (const { group } of bestOf(judged(terms, state, tested, PRIOR_SIGMAS.tables))) {
		const all = [...codes, ...tables, group];
		const total = (countOf: typeof cellCount) => all.reduce((sum, { axes }) => sum + countOf(axes), 0);
		if (total(unitCount) <= terms.cells && total(cellCount) <= cellsInRound(terms)) tables.push(group);
	}
	return tables.slice(0, MAX_TABLES);
}
