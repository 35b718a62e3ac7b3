import { expect, it } from "vitest";
import { members } from "../../bench/members/members.ts";
import { scenarioOf } from "../../bench/members/steps.ts";
import { runWhole } from "../../bench/members/wholeRun.ts";

it("counts a member's messages in an agreement", { tags: "slow" }, async () => {
	const [table] = await members.run({ members: [10], whole: [10], step: "agree", record: "no" });
	// A proposal, a response and a reveal to and from 9 others, and 5 messages between the leader and each of them.
	expect(table?.rows).toMatchObject([{ Method: "whole", Messages: "59 / 99" }]);
});

it.each(["join", "sum"] as const)("runs %s to the end", { tags: "slow" }, (step) => {
	expect(runWhole(scenarioOf(step, 10))).toHaveLength(10);
});

it("refuses a wrong sum", { tags: "slow" }, () => {
	const scenario = scenarioOf("sum", 4);
	expect(() => runWhole({ ...scenario, runTask: (task) => scenario.runTask?.(task, 0) })).toThrow(
		"wrong sum",
	);
});

it("admits member 257", { tags: "slow" }, () => {
	expect(runWhole(scenarioOf("join", 257))).toHaveLength(257);
});
