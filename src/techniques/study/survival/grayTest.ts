/** Gray's (1988) test that groups have the same cumulative incidence of one cause, with the weight function 1. */
import { addOuterProduct, packedLength, unpackUpper } from "#src/statistics/matrices.ts";
import type { HypothesisTest } from "../contract/answer.ts";
import { TEST_NAMES } from "../contract/testNames.ts";
import { scoreTest } from "./curves.ts";
import type { GroupExits } from "./exitCounts.ts";
import { totalsAtRisk } from "./jackknife.ts";

/** One group at a time of an event. */
interface GroupAt {
	readonly atRisk: number;
	/** The events of the tested cause, and of the others. */
	readonly own: number;
	readonly competing: number;
	/** Survival just before the time and after it, and the incidence before it. */
	readonly before: number;
	readonly after: number;
	readonly incidence: number;
	/** Gray's h: the size that the group would need to have this many at risk without any event. */
	readonly size: number;
}

/** Returns undefined if no event compares two groups. */
export function grayTest(
	groups: readonly GroupExits[],
	cause: number,
	scores?: Float64Array,
): HypothesisTest | undefined {
	const times = eventTimes(groups, cause);
	const score = new Float64Array(groups.length);
	for (const states of times) {
		const risks = states.map(({ size, incidence }) => size * (1 - incidence));
		const hazard = totalOf(states, "own") / risks.reduce((sum, risk) => sum + risk);
		for (const [g, { own }] of states.entries()) score[g]! += own - hazard * risks[g]!;
	}

	// The incidence after each time, if all groups have the same.
	let incidence = 0;
	const pooled = times.map((states) => (incidence += totalOf(states, "own") / totalOf(states, "size")));
	const covariance = new Float64Array(packedLength(groups.length));
	for (const g of groups.keys()) addCovariance(covariance, times, pooled, g);
	return scoreTest(TEST_NAMES.gray, scores ?? score, unpackUpper(covariance));
}

function totalOf(states: readonly GroupAt[], key: keyof GroupAt): number {
	return states.reduce((sum, state) => sum + state[key], 0);
}

function eventTimes(groups: readonly GroupExits[], cause: number): GroupAt[][] {
	const causes = groups.map(({ counts }) => counts.slice(0, -1));
	const cells = [...causes[0]![0]!.keys()].filter((cell) =>
		causes.some((own) => own.some((events) => events[cell]! > 0)),
	);
	const histories = groups.map(({ counts }, g) => {
		const risks = totalsAtRisk(counts);
		let [before, incidence] = [1, 0];
		return cells.map((cell): GroupAt => {
			const [atRisk, own] = [risks[cell]!, counts[cause]![cell]!];
			const failed = causes[g]!.reduce((sum, events) => sum + events[cell]!, 0);
			const after = before * (1 - failed / (atRisk || 1));
			const state = {
				atRisk,
				own,
				competing: failed - own,
				before,
				after,
				incidence,
				size: atRisk && atRisk / before,
			};
			[before, incidence] = [after, incidence + (before * own) / (atRisk || 1)];
			return state;
		});
	});
	return cells.map((_, at) => histories.map((history) => history[at]!));
}

/** Adds what one group's events contribute to the scores' packed covariance, with corrections for ties. */
function addCovariance(
	covariance: Float64Array,
	times: readonly GroupAt[][],
	pooled: readonly number[],
	g: number,
): void {
	// How the group's incidence acts on the scores at later times.
	const later = new Float64Array(times[0]?.length ?? 0);
	for (let at = times.length - 1; at >= 0; at--) {
		const states = times[at]!;
		const { atRisk, competing, before, after, size } = states[g]!;
		if (atRisk === 0) continue;

		const [events, sizes] = [totalOf(states, "own"), totalOf(states, "size")];
		const now = later.map((_, h) => size * (Number(g === h) - states[h]!.size / sizes));
		const ratio = after > 0 ? (1 - pooled[at]!) / after : 0;
		const untied = (count: number, among: number) => (count > 1 ? 1 - (count - 1) / (among - 1) : 1);
		const ownVariance = (untied(events, sizes * before) * events) / (sizes * size);
		addOuterProduct(
			covariance,
			now.map((value, h) => value + (1 - ratio) * later[h]!),
			ownVariance,
		);
		addOuterProduct(covariance, later, untied(competing, atRisk) * competing * (ratio / size) ** 2);

		const hazard = events && events / (sizes * (1 - (pooled[at - 1] ?? 0)));
		for (const [h, value] of now.entries()) later[h]! += hazard * value;
	}
}
