/** The resharing after an expulsion must not hide that it prepares a lower threshold. */
import { expect, test } from "vitest";
import { withKey } from "./keySimulation.ts";

/** Of eight members, a quorum of five approves everything and the others nothing. Then one of those others leaves. */
function thresholdAfterDeparture(expels: boolean, waitMs: number): number | undefined {
	const federation = withKey({ members: 8, rules: { thresholdKey: { threshold: 6 } } });
	federation.hasApproved = (index) => index < 5;
	if (expels) {
		federation.crash(7);
		federation.expel(7);
		if (waitMs > 0) federation.wait(waitMs);
	}
	federation.leave(6);
	federation.wait(30_000);
	return federation.key(0)?.keyset.threshold;
}

test("five of eight do not get a key of threshold 6 by a departure alone", () => {
	expect(thresholdAfterDeparture(false, 0)).toBe(6);
});

test("nor by an expulsion right before the departure", () => {
	expect(thresholdAfterDeparture(true, 0)).toBe(6);
});

test("nor by an expulsion some time before the departure", () => {
	expect(thresholdAfterDeparture(true, 30_000)).toBe(6);
});
