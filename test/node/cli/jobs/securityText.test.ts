import { expect, it } from "vitest";
import { securityText } from "#node/cli/jobs/jobText.ts";

function describeSum(participants: number, minimumSurvivors: number): string {
	const facts = { assumedCorrupt: 1, quorum: participants, graph: "complete", shareHolders: 4, threshold: 3 };
	return securityText({ ...facts, participants, minimumSurvivors } as never);
}

it("says that a sum of two does not hide an input from the other participant", () => {
	expect(describeSum(2, 2)).toContain("learn the other's");
	expect(describeSum(3, 2)).toContain("learn the other's");
	expect(describeSum(3, 3)).not.toContain("learn the other's");
});

it("describes a dropout only if the sum can survive one", () => {
	expect(describeSum(5, 4)).toContain("drops out, 3 of the 4 holders");
	expect(describeSum(5, 5)).not.toContain("drops out");
});
