/**
 * The phases that test groups of cells and fit those that stand out from the noise. A round in which cells have nothing to
 * learn is a step of the descent instead.
 */
import { hasTables, type Phase } from "../../job/additiveChoice.ts";
import type { AdditiveState, PhaseRound, PhaseRules } from "../additiveState.ts";
import { type Group, varianceOf } from "../cells/groups.ts";
import { jointPhase } from "../descent.ts";
import type { Terms } from "../terms.ts";
import { candidateTables } from "./candidates.ts";
import { cellsInRound, cellWriter, type Summed, sumLength, withSums } from "./cellSums.ts";
import { dropEmptyBuckets } from "./occupancy.ts";
import { chosenCodes, chosenTables, confirmedCodes, survivingTables } from "./selection.ts";
import { evidenceOf } from "./shrinkage.ts";

/** A group whose weights are all shrunk to zero still gets a part of the norm. */
const MIN_VARIANCE = 1e-4;
/** Every so many rounds of a fit are the cells'. */
const TURN = { joint: 4, cells: 2 };

export function isCellTurn(phase: Phase, remaining: number): boolean {
	return remaining % (phase === "joint" ? TURN.joint : TURN.cells) === 0;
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
		writer(round) {
			const summed = summedIn(round);
			return summed.length === 0 ? jointPhase.writer(round) : cellWriter(round, summed);
		},
		step(round, means) {
			const summed = summedIn(round);
			if (summed.length === 0) return jointPhase.step!(round, means);
			return { cells: after(round, withSums(round, summed, means)) };
		},
	};
}

function withParts(groups: readonly Group[], weightOf: (group: Group) => number): Summed[] {
	const weights = groups.map(weightOf);
	const total = weights.reduce((sum, weight) => sum + weight, 0);
	return groups.map((group, i) => ({ group, part: Math.sqrt(weights[i]! / total) }));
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
		({ state }) =>
			withParts(state.cells?.tested ?? [], ({ curvatures, prior }) => Math.sqrt(prior * curvatures.length)),
		(round, groups) => ({ ...round.state.cells!, tested: survivors(round, groups) }),
	);
}

export const codesPhase: PhaseRules = {
	...testRules((_, groups) => groups),

	end(terms, state) {
		if (state.cells === undefined) return {};
		return {
			cells: { tested: [], kept: fitted(terms, state, chosenCodes(terms, state, state.cells.tested)) },
		};
	},
};

/** The joint fit, and the fit after the tables' test. */
export const fitPhase: PhaseRules = {
	...cellRules(
		({ terms, state: { phase, cells }, remaining }) =>
			isCellTurn(phase, remaining)
				? withParts(cells?.kept ?? [], (group) => Math.sqrt(MIN_VARIANCE + varianceOf(group, terms.outputs)))
				: [],
		({ terms, state }, groups) => ({ tested: [], kept: fitted(terms, state, groups) }),
	),

	end(terms, state) {
		if (state.phase !== "joint" || state.cells === undefined) return {};

		const dropEmpty = (groups: readonly Group[]) =>
			groups.flatMap((group) => dropEmptyBuckets(group, terms.outputs));
		if (!hasTables(terms.cells)) return { cells: { ...state.cells, kept: dropEmpty(state.cells.kept) } };

		const kept = dropEmpty(confirmedCodes(terms, state, state.cells.kept));
		return { cells: { kept, tested: candidateTables(terms, state, kept) } };
	},
};

export const tablesPhase: PhaseRules = {
	...testRules(({ terms, state }, groups) => survivingTables(terms, state, groups)),

	end(terms, state) {
		if (state.cells === undefined) return {};

		const { tested, kept } = state.cells;
		const tables = fitted(terms, state, chosenTables(terms, state, tested, kept));
		return { cells: { tested: [], kept: [...kept, ...tables] } };
	},
};
