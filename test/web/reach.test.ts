import { expect, it } from "vitest";
import { describeShortfall } from "../../web/pages/node/reach.ts";

function describeThree(reachable: number, neededForRounds: number): string | undefined {
	const members = [..."abc"].map((peer, i) => ({
		peer,
		organization: peer,
		connected: i < reachable,
		self: i === 0,
	}));
	return describeShortfall({ members, quorum: 2, neededForRounds });
}

it("says that rounds stop although a quorum is reachable", () => {
	expect(describeThree(3, 3)).toBeUndefined();
	expect(describeThree(2, 2)).toBeUndefined();
	expect(describeThree(2, 3)).toMatch(/^Rounds cannot run .* needs 3 members, and this node can reach 2/);
	expect(describeThree(1, 3)).toMatch(
		/^There is no quorum\. Decisions must wait until this node can reach 1 more member\. .* needs 3 members/,
	);
});
