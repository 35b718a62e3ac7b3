/**
 * The phases that test groups of cells and fit those that stand out from the noise. A round in which cells have nothing to
 * learn is a step of the descent instead.
 */
import { hasTables, MAX_CODED, MAX_TABLES, type Phase, TABLE_CELLS } from "../../job/additiveChoice.ts";
import type { AdditiveState, PhaseRound, PhaseRules } from "../additiveState.ts";
import { jointPhase } from "../descent.ts";
import type { Terms } from "../terms.ts";
import { candidateTables } from "./candidates.ts";
import { cellsInRound, cellWriter, type Summed, sumLength, withSums } from "./cellSums.ts";
import { unitCount } from "./cellUnits.ts";
import { type Group, varianceOf } from "./groups.ts";
import { type Evidence, evidenceOf } from "./shrinkage.ts";
import { T } from "./tune.ts";

/** A group is kept if its evidence has this many standard deviations. */
const THRESHOLD = 3;
/** The most promising group needs this many fewer at first. Codes that stay below the threshold are dropped after the joint fit. */
const PRIOR_SIGMAS = { codes: 2, tables: 1 };
/** After each round, this share of the tables stays in the test. */
const SURVIVING = 0.7;
/** Every so many rounds of a fit are the cells'. */
const TURN = { joint: 4, cells: 2 };

export function isCellTurn(phase: Phase, remaining: number): boolean {
	return remaining % (phase === "joint" ? T("tj", TURN.joint) : T("tc", TURN.cells)) === 0;
}

/**
 * Returns the rules of a phase whose rounds sum cells, or descend if there are none to sum.
 * @param after returns the state's cells after a round, from the groups with its sums
 */
function cellRules(
	summedIn: (round: PhaseRound) => Summed[],
	after: (round: PhaseRound, groups: Group[]) => AdditiveState["cells"],
): PhaseRules {
	return {
		length: (terms) =>
			Math.max(jointPhase.length(terms), terms.cells === 0 ? 0 : cellsInRound(terms) * (terms.outputs + 1)),
		lengthIn: (round) => sumLength(round.terms, summedIn(round)) || jointPhase.length(round.terms),
		writer(round, batch) {
			const summed = summedIn(round);
			return summed.length === 0 ? jointPhase.writer(round, batch) : cellWriter(round, summed, batch);
		},
		step(round, means) {
			const summed = summedIn(round);
			if (summed.length === 0) return jointPhase.step!(round, means);
			return { cells: after(round, withSums(round, summed, means)) };
		},
	};
}

function withParts(groups: readonly Group[], weightOf: (group: Group) => number = () => 1): Summed[] {
	const weights = groups.map(weightOf);
	const total = weights.reduce((sum, weight) => sum + weight, 0);
	return groups.map((group, i) => ({ group, part: Math.sqrt(weights[i]! / total) }));
}

/** Returns the tested groups with their evidence, the best first. */
function ranked(
	terms: Terms,
	state: AdditiveState,
	groups: readonly Group[],
	by: "gain" | "sigmas",
): (Evidence & { group: Group })[] {
	return groups
		.map((group) => ({ group, ...evidenceOf(terms, state, group, 1, group.axes.length === 2) }))
		.sort((one, other) => other[by] - one[by]);
}

/** Takes a Newton step in each group. The first ones are short, because the groups may all explain the same residuals. */
function fitted(terms: Terms, state: AdditiveState, groups: readonly Group[]): Group[] {
	return groups.map((group) => {
		const damping = Math.min(1, (1 + group.rounds) / (2 * groups.length));
		return { ...group, weights: evidenceOf(terms, state, group, damping).weights };
	});
}

function testRules(survivors: (round: PhaseRound, groups: Group[]) => Group[]): PhaseRules {
	return cellRules(
		({ state }) => withParts(state.cells?.tested ?? [], ({ curvatures, prior }) => Math.sqrt(prior * curvatures.length)),
		(round, groups) => ({ ...round.state.cells!, tested: survivors(round, groups) }),
	);
}

export const codesPhase: PhaseRules = {
	...testRules((_, groups) => groups),

	end(terms, state) {
		if (state.cells === undefined) return {};

		const chosen = ranked(terms, state, state.cells.tested, "gain")
			.filter(({ sigmas, group }) => sigmas + PRIOR_SIGMAS.codes * group.prior > THRESHOLD)
			.slice(0, MAX_CODED);
		const room = Math.min(cellsInRound(terms), terms.cells) - (hasTables(terms.cells) ? TABLE_CELLS : 0);
		const kept = within(room, chosen, terms.outputs);
		return { cells: { tested: [], kept: fitted(terms, state, kept) } };
	},
};

/** Cuts the rarest buckets from groups of codes until they have at most `room` cells. The better groups keep theirs. */
function within(room: number, chosen: readonly { readonly group: Group }[], outputs: number): Group[] {
	let left = room;
	return chosen.flatMap(({ group }) => {
		const [axis] = group.axes;
		if (axis?.kind !== "buckets" || left < 2) return [];

		const buckets = axis.buckets.slice(0, left - 1);
		left -= buckets.length + 1;
		const cut = (values: Float64Array, size: number) => {
			const kept = values.slice(0, (buckets.length + 1) * size);
			for (let at = kept.length; at < values.length; at++)
				kept[buckets.length * size + (at % size)]! += values[at]!;
			return kept;
		};
		const weights = cut(group.weights, outputs);
		const sums = { residuals: cut(group.residuals, outputs), curvatures: cut(group.curvatures, 1) };
		return { ...group, axes: [{ ...axis, buckets }], weights, meanWeights: weights, ...sums };
	});
}

export const fitPhase: PhaseRules = {
	...cellRules(
		({ terms, state, remaining }) =>
			isCellTurn(state.phase, remaining)
				? withParts(state.cells?.kept ?? [], (group) => Math.sqrt(1e-4 + varianceOf(group, terms.outputs)))
				: [],
		({ terms, state }, groups) => ({ tested: [], kept: fitted(terms, state, groups) }),
	),

	end(terms, state) {
		if (state.phase !== "joint" || !hasTables(terms.cells)) return {};

		const kept = state.cells!.kept.filter((group) => evidenceOf(terms, state, group).sigmas > THRESHOLD);
		return { cells: { kept, tested: candidateTables(terms, { ...state, cells: { kept, tested: [] } }) } };
	},
};

export const tablesPhase: PhaseRules = {
	...testRules(({ terms, state }, groups) =>
		ranked(terms, state, groups, "sigmas")
			.sort((one, other) => other.sigmas + 2 * Math.sqrt(other.group.prior) - one.sigmas - 2 * Math.sqrt(one.group.prior))
			.slice(0, Math.max(MAX_TABLES + 1, Math.ceil((state.sums === 0 ? 1 : SURVIVING) * groups.length)))
			.map(({ group }) => group),
	),

	end(terms, state) {
		if (state.cells === undefined) return {};

		const { tested, kept } = state.cells;
		let room =
			Math.min(cellsInRound(terms), terms.cells) - kept.reduce((sum, { axes }) => sum + unitCount(axes), 0);
		const tables: Group[] = [];
		for (const { group, sigmas } of ranked(terms, state, tested, "gain")) {
			if (process.env.V)
				console.log(
					"  table",
					group.axes.map((a) => JSON.stringify(a).slice(8, 40)).join(" x "),
					sigmas.toFixed(1),
					evidenceOf(terms, state, group, 1, true).gain.toFixed(4),
				);
			if (sigmas + PRIOR_SIGMAS.tables * Math.sqrt(group.prior) <= THRESHOLD || unitCount(group.axes) > room || tables.length === MAX_TABLES)
				continue;
			tables.push(group);
			room -= unitCount(group.axes);
		}
		return { cells: { tested: [], kept: [...kept, ...fitted(terms, state, tables)] } };
	},
};
