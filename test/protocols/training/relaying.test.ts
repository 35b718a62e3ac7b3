import { expect, test } from "vitest";
import { JobSimulation } from "./jobSimulation.ts";

// Spec: AGG-15, AGG-16
test("a job among 129 passes shares and payloads between its members", { tags: "slow" }, () => {
	const job = new JobSimulation({
		members: 129,
		corruption: 2,
		minimumSurvivors: 127,
		rounds: 1,
		configure: (options) => ({ ...options, modulusBits: 32 }),
	});
	job.run();
	job.check();
	const count = (kind: string) =>
		[...job.sent].reduce((total, [key, sent]) => total + (key.endsWith(`/${kind}`) ? sent : 0), 0);
	expect(count("shareList")).toBe(128);
	// Everybody but the coordinator and its 12 relays asks once.
	expect(count("sumRequest")).toBe(116);
	expect(count("outcomeRequest")).toBe(116);
});
