/** Two members whose tags of their common mask differ are not masked against each other: everybody has to go by that alike. */
import { expect, test } from "vitest";
import { cohortGraph } from "#protocols/aggregation/cohort/cohortGraph.ts";
import type { Bundle } from "#protocols/aggregation/wire/messages.ts";
import { CohortSimulation } from "./cohortSimulation.ts";
import { blamed, corrupt, reproposed, resign } from "./corruption.ts";

const LIAR = 4;
const VICTIM = 1;
const HONEST = [0, 1, 2, 3];

/** Member 4 denies the mask that it has in common with member 1, and then sends no input. */
function cohortWithDeniedMask(): CohortSimulation {
	const cohort = new CohortSimulation({ members: 5, corruption: 1, minimumSurvivors: 3 });
	const graph = cohortGraph(cohort.peers, { graph: "complete" }, new Uint8Array(32).fill(1));
	const place = graph.matesOf(cohort.peer(LIAR)).indexOf(cohort.peer(VICTIM));
	corrupt(cohort, LIAR, "bundle", (message) => {
		const edgeTags = Uint8Array.from(message.bundle.edgeTags);
		edgeTags[16 * place] = (edgeTags[16 * place] as number) ^ 1;
		const bundle = resign<Bundle>(cohort.keys[LIAR], { ...message.bundle, edgeTags });
		return { message: { ...message, bundle } };
	});
	corrupt(cohort, LIAR, "input", () => null);
	return cohort;
}

// Spec: AGG-6, AGG-11
test("the decided sum has one way to be opened, whoever passes the opening on", () => {
	const cohort = cohortWithDeniedMask();
	cohort.runUntilEnded(HONEST);
	for (const index of HONEST) {
		const released = cohort.released(index);
		expect(released?.survivors).toEqual(HONEST.map((one) => cohort.peer(one)).sort());
		expect(released?.sum).toEqual(cohort.expectedSum(released?.survivors ?? []));
	}
});

// Spec: AGG-7
test("a coordinator that says something else of the masks gets no vote", () => {
	const cohort = cohortWithDeniedMask();
	corrupt(cohort, 0, "propose", (message) => {
		expect(message.proposed.proposal.apart.length).toBeGreaterThan(0);
		return { message: reproposed(cohort.keys[0], message, { apart: new Uint8Array() }) };
	});
	cohort.runUntilEnded(HONEST);
	for (const index of [1, 2, 3]) expect(blamed(cohort, index)).toContain("0 aggregation.bad_proposal");
	// The next in line brought the sum about.
	for (const index of HONEST) expect(cohort.released(index)?.iteration).toBeGreaterThan(0);
});
