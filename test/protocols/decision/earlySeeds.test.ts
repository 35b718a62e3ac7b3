import { describe, expect, it } from "vitest";
import { canRunFast, mayRevealSeed, shareThreshold } from "#protocols/aggregation/fast/rules.ts";
import { NOTHING_SIGNED } from "#protocols/decision/rules.ts";
import {
	allSessions,
	exploreSeeds,
	isAdmitted,
	PRODUCT_REVEALS,
	type Reveals,
	UNSAFE_REVEALS,
} from "#testnet/simulate/decisions/earlySeeds.ts";
import { exploreStatements } from "#testnet/simulate/decisions/statementSets.ts";

const FOUR = { members: 4, corrupt: 1, inSession: 4, corruptInSession: 1 };

const electorateOf = (members: number, corruption: number) => ({
	members: Array.from({ length: members }, (_, i) => `member ${i}`),
	corruption,
});

describe("the rules of a fast session", () => {
	// Spec: FAST-1
	it.each([
		{ members: 5, corrupt: 1, threshold: 3, sizes: [4, 5] },
		{ members: 3, corrupt: 0, threshold: 2, sizes: [3] },
		{ members: 6, corrupt: 2, threshold: 3, sizes: [5, 6] },
		{ members: 5, corrupt: 2, threshold: 2, sizes: [] },
		{ members: 60, corrupt: 1, threshold: 30, sizes: [31, 32] },
	])("admit sessions of $sizes among $members members, $corrupt corrupt", (expected) => {
		const electorate = electorateOf(expected.members, expected.corrupt);
		const sizes = Array.from({ length: 64 }, (_, size) => size);
		expect(sizes.filter((size) => canRunFast(electorate, size))).toEqual(expected.sizes);
		expect(shareThreshold(electorate, electorate.members.length)).toBe(expected.threshold);
	});

	// Spec: FAST-7
	it("keep the seed of a member that holds no proposal", () => {
		expect(mayRevealSeed(NOTHING_SIGNED, undefined)).toBe(false);
		expect(mayRevealSeed({ ...NOTHING_SIGNED, final: "a" }, undefined)).toBe(false);
		expect(mayRevealSeed({ ...NOTHING_SIGNED, final: "a" }, "a")).toBe(true);
	});
});

describe("a fast sum that opens", () => {
	const sessions = [4, 5].flatMap(allSessions).filter((one) => isAdmitted(one) && one.corrupt > 0);
	// Spec: FAST-7
	it.each(sessions)(
		"is the only value that can be decided: $inSession of $members members, $corruptInSession of them corrupt",
		(setting) => {
			expect(exploreSeeds(setting)).toMatchObject({ opensEarly: true, violation: undefined });
		},
	);

	// Spec: FAST-1, FAST-7
	it.each([
		["seeds with the VOTE", { reveals: UNSAFE_REVEALS["the VOTE"] }],
		["seeds with any iteration's FINAL", { reveals: UNSAFE_REVEALS["any iteration's FINAL"] }],
		["seeds with the FINAL of any value", { reveals: UNSAFE_REVEALS["the first FINAL of any value"] }],
		["a session smaller than a quorum", { inSession: 2 }],
		["corrupt members that hold t shares", { corrupt: 2, corruptInSession: 2 }],
	])("can lose to another value with %s", (_, change) => {
		expect(exploreSeeds({ ...FOUR, ...change }).violation).toMatch(/!b$/);
	});

	it("has the same verdict when statements are added one at a time, in any order", () => {
		const rules: Reveals[] = [PRODUCT_REVEALS, ...Object.values(UNSAFE_REVEALS)];
		const unsafe = new Set<Reveals>();
		exploreStatements({ ...FOUR, iterations: 2 }, (signed) => {
			// Two honest members and the corrupt one are a quorum.
			if (![0, 1].some((i) => signed.filter((owns) => owns[i]?.final === "b").length >= 2)) return;
			for (const reveals of rules) if (signed.every((owns) => owns.some(reveals))) unsafe.add(reveals);
		});
		// Leaking three seeds through skipped iterations takes more than two of them.
		expect(rules.map((reveals) => unsafe.has(reveals))).toEqual([false, true, false, true]);
	});
});
