/** Members compare their positions only while no round is being certified. */
import { expect, test } from "vitest";
import { JobSimulation } from "./jobSimulation.ts";

/** Returns the kinds of the messages that belong to no sum, from the fifth round to the last but one. */
function messagesBesideSums(delayMs: number): Set<string> {
	const rounds = 24;
	const job = new JobSimulation({ fast: true, rounds, latencyMs: [delayMs, delayMs], taskMs: () => 0 });
	const kinds = new Set<string>();
	let round = 0;
	job.simulation.intercept(({ message }) => {
		if (message.kind === "sum") round = Math.max(round, message.round);
		else if (round >= 4 && round < rounds - 1) kinds.add(message.kind);
		return undefined;
	});
	job.run();
	expect(job.check()).toHaveLength(rounds);
	return kinds;
}

test("a job that certifies several rounds a second sends only the messages of its sums", {
	tags: "slow",
}, () => {
	expect([...messagesBesideSums(40)]).toEqual([]);
});

test("a member asks for another's position after a second without a certified round", {
	tags: "slow",
}, () => {
	expect(messagesBesideSums(400)).toContain("status");
});
