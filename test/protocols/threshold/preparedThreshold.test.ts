/** A renewal must not hide an amendment that prepares a lower threshold. */
import { expect, test } from "vitest";
import { withKey } from "./keySimulation.ts";

test.each([
	["no amendment", false, true],
	["an amendment", true, false],
	["an amendment and a renewal", true, true],
])("three of five do not get a key of threshold 4 after a departure, with %s", (_, amends, renews) => {
	const federation = withKey({
		members: 5,
		rules: { thresholdKey: { threshold: 4 }, assumedCorruptFraction: 0 },
	});
	federation.hasApproved = (index) => index < 3;
	const rules = { ...federation.chain.head.rules, assumedCorruptFraction: 0.25 };
	if (amends) federation.change({ by: 0, change: { kind: "rules", rules } });
	if (renews) {
		for (const index of [0, 1, 2]) federation.refresh(index);
		federation.wait(60_000);
	}
	federation.leave(4);
	federation.wait(60_000);
	expect(federation.key(0)?.keyset.threshold).toBe(4);
});
