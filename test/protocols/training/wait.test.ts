import { expect, test } from "vitest";
import { JobSimulation } from "./jobSimulation.ts";

test("a round tells its steps in order, and a finished job waits for nothing", () => {
	const job = new JobSimulation({ members: 5, rounds: 1 });
	const leader = job.job(job.coordinator);
	const steps = new Set<string>();
	job.run(undefined, () => {
		if (leader.wait?.round === 0) steps.add(leader.wait.step);
		return leader.done;
	});
	expect([...steps]).toEqual(["keys", "shares", "input", "vote", "opening", "result"]);
	expect(leader.wait).toBeUndefined();
});

test("who crashed is invited, and neither in the round nor waited for", () => {
	const job = new JobSimulation({ members: 5, rounds: 1 });
	const leader = job.job(job.coordinator);
	const victim = (job.coordinator + 1) % 5;
	job.crash(victim);
	job.run(undefined, () => leader.wait?.step === "input");
	const others = job.peers.filter((peer) => peer !== job.peer(victim)).sort();
	expect(leader.wait).toMatchObject({ remaining: others, awaited: others });
	expect(leader.wait?.invited).toContain(job.peer(victim));
});
