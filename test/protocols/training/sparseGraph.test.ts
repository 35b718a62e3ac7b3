/** Small cohorts that ask for a sparse graph. */
import { expect, test } from "vitest";
import { cohortGraph } from "../../../protocols/aggregation/cohort/cohortGraph.ts";
import { cohortParameters } from "../../../protocols/aggregation/index.ts";
import { decodeMessage } from "../../../protocols/aggregation/messages.ts";
import { JobSimulation } from "./jobSimulation.ts";

function subsets(of: readonly string[], size: number): string[][] {
	if (size === 0) return [[]];
	return of.flatMap((first, i) => subsets(of.slice(i + 1), size - 1).map((rest) => [first, ...rest]));
}

test("parameters are pinned, and those of large and of tiny cohorts stay", () => {
	expect(cohortParameters({ members: 100, corruption: 20, dropped: 10 }, "sparse")).toEqual({
		graph: "ring",
		holders: 52,
		threshold: 21,
		mates: 32,
		windowSurvivors: 21,
	});
	for (const members of [5, 200]) {
		const assumed = { members, corruption: members / 5, dropped: members / 5 };
		expect(cohortParameters(assumed, "sparse")).toEqual(cohortParameters(assumed));
	}
});

test.each([
	[0, 1],
	[1, 2],
	[2, 1],
	[2, 2],
	[3, 0],
])(
	"whichever %i of 12 are corrupt and %i drop out, the others stay connected and can open the sum",
	(corruption, dropped) => {
		const members = [..."abcdefghijkl"];
		const parameters = cohortParameters({ members: 12, corruption, dropped }, "sparse");
		expect(parameters.graph).toBe("ring");
		const graph = cohortGraph(members, parameters, new Uint8Array(32));
		const curious = Math.max(1, corruption);
		expect(graph.threshold(12)).toBeGreaterThan(curious);
		for (const survivors of subsets(members, 12 - dropped)) expect(graph.thinSpot(survivors)).toBeUndefined();
		for (const honest of subsets(members, 12 - dropped - curious)) {
			const reached = new Set(honest.slice(0, 1));
			for (const member of reached)
				for (const mate of graph.matesOf(member)) if (honest.includes(mate)) reached.add(mate);
			expect(reached.size).toBe(honest.length);
		}
		for (const helping of subsets(members, 12 - dropped - corruption)) {
			const left = members.map(
				(member) => graph.holdersOf(member).filter((one) => helping.includes(one)).length,
			);
			expect(Math.min(...left)).toBeGreaterThanOrEqual(graph.threshold(12));
		}
	},
);

test("a job shows each member its neighbours alone, and sums exactly without one whose inputs are lost", () => {
	const job = new JobSimulation({
		members: 8,
		corruption: 1,
		minimumSurvivors: 7,
		rounds: 2,
		configure: (options) => ({ ...options, graph: "sparse" }),
	});
	const unheard = job.peer((job.coordinator + 1) % 8);
	const shown = new Set<number>();
	job.simulation.intercept(({ from, message }) => {
		if (message.kind !== "sum" || message.message.kind !== "session") return undefined;
		const body = decodeMessage(message.message.body);
		if (body.kind === "roster") shown.add(body.adverts.length);
		return body.kind === "input" && from === unheard ? [] : undefined;
	});
	job.run();
	expect(job.check()[0]?.survivors).toEqual(job.peers.filter((peer) => peer !== unheard));
	expect([...shown]).toEqual([5]);
});
