import { expect, it } from "vitest";
import { roundsText } from "#node/cli/jobs/roundsText.ts";
import { summaryOf } from "#node/jobs/status/jobViews.ts";
import { digitsJob } from "../../src/techniques/training/federation.ts";
import { stubSession } from "../cli/stubSession.ts";

it("names the members that a completed job lacks", () => {
	const members = ["a", "b", "c"].map((peer) => ({ peer, organization: `Hospital ${peer}` }));
	const without = (state: string, participants: string[]) => {
		const job = {
			spec: digitsJob(),
			charter: { members },
			askedMembers: ["a", "b", "c"],
			participants,
			agreement: {},
			proposal: {},
		};
		return summaryOf(job as never, { of: () => state, reasonOf: () => undefined } as never, 1).without;
	};
	expect(without("completed", ["a", "b"])).toEqual(["Hospital c"]);
	expect(without("completed", ["a", "b", "c"])).toBeUndefined();
	expect(without("running", ["a", "b"])).toBeUndefined();
});

it("shows no zero for the statistics that a restored round has lost", () => {
	const rowOf = (usage: object) => {
		const history = [{ round: 0, cohort: ["a"], survivors: ["a"], epsilonSpent: 1, ...usage }];
		return roundsText(
			{ id: "0".repeat(32), history } as never,
			new Map(),
			stubSession({}).session.out,
		)[0]!.split("\n")[1];
	};
	expect(rowOf({ bytesSent: 0, bytesReceived: 0, seconds: 0 })).toMatch(/ 1 +- +-\s*$/);
	expect(rowOf({ bytesSent: 0, bytesReceived: 9, seconds: 2 })).toMatch(/0 B +2\s*$/);
});
