import { describe, expect, it } from "vitest";
import { Contest } from "#testnet/simulate/decisions/contest.ts";
import { decideInPairs } from "#testnet/simulate/decisions/encounters.ts";
import { Endings, randomSituation } from "#testnet/simulate/decisions/situations.ts";
import { sampleSize } from "../../sampleSize.ts";

describe("after a time under an adversary's hand", () => {
	// Spec: CON-6, CON-7
	it("every run comes to one decision, in time", { tags: "slow" }, () => {
		const endings = new Endings();
		let early = 0;
		const runs = sampleSize(180);
		for (let seed = 1; seed <= runs; seed++) {
			const { contest } = randomSituation(seed);
			if (contest.decided !== undefined) early++;
			endings.add(contest, contest.calm());
		}
		expect(endings).toMatchObject({ undecided: 0, late: 0 });
		// The adversary left some of them undecided, and did not spoil all.
		expect(early).toBeGreaterThan(runs / 2);
		expect(early).toBeLessThan((17 / 18) * runs);
	});
});

it.each([
	{ members: 4, corruption: 0 },
	{ members: 7, corruption: 2 },
])("members that only meet in pairs decide within days: $members of them", ({ members, corruption }) => {
	for (let seed = 1; seed <= sampleSize(5); seed++) {
		const { decided, days } = decideInPairs(members, corruption, seed, 12);
		expect(decided).toBe(true);
		expect(days).toBeLessThan(7);
	}
});

// Spec: CON-5
it("patience outgrows delays that nobody knew", () => {
	for (let seed = 1; seed <= 3; seed++) {
		const contest = new Contest({ members: 7, corruption: 2, corrupt: [seed, seed + 1], seed });
		const ending = contest.calm({ delayMs: 60_000, patienceMs: 2000, limitMs: 1e7, tickMs: 2000 });
		expect(ending.decided).toBe(true);
		expect(ending.iterations).toBeGreaterThan(2);
	}
});
