/** Peers can end a round while this node still trains for it. With correlated noise, that must not begin a new history. */
import { expect, test } from "vitest";
import { JobSimulation } from "#test/protocols/training/jobSimulation.ts";
import { charter } from "../judging.ts";
import { correlatedSite, ROUNDS } from "./correlatedSite.ts";

async function spentBy(isOvertaken: (round: number) => boolean) {
	const { compute, send, finish } = await correlatedSite(charter());
	for (let round = 0; round < ROUNDS; round++) {
		const computed = compute(round);
		// The protocol drops the vector of a round that has ended.
		if (!isOvertaken(round)) await send(round, await computed);
	}
	return await finish();
}

test.each([
	["no round", () => false],
	["one round", (round: number) => round === 3],
	["every other round", (round: number) => round % 2 === 0],
])("correlated noise stays within epsilon 4 if the others finish %s first", async (_, isOvertaken) => {
	expect(await spentBy(isOvertaken)).toBeLessThanOrEqual(4.001);
});

test("the protocol starts to train for a round while the training for the last one still runs", () => {
	const started = new Map<number, number>();
	const job: JobSimulation = new JobSimulation({
		minimumSurvivors: 4,
		taskMs(index, task) {
			if (index !== 2 || task.kind !== "contribute") return undefined;
			started.set(task.round, job.simulation.nowMs);
			return task.round === 1 ? 10_000 : undefined;
		},
	});
	job.run();
	expect(started.get(2)! - started.get(1)!).toBeLessThan(10_000);
});
