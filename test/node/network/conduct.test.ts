import { expect, it } from "vitest";
import { Conduct, EXCUSED_REFUSALS, FAULT_POINTS } from "#node/network/libp2p/limits/conduct.ts";
import { DEFAULT_LIMITS } from "#node/network/libp2p/options.ts";

/** Returns how a peer stands after it was refused so many times, at this interval. */
function afterRefusals(count: number, pauseMs: number) {
	let nowMs = 0;
	let warnings = 0;
	const conduct = new Conduct({
		limits: DEFAULT_LIMITS,
		log: { debug() {}, info() {}, warn: () => void warnings++ },
		nowMs: () => nowMs,
		classify: () => "stranger",
		cut() {},
	});
	for (let i = 0; i < count; i++, nowMs += pauseMs)
		conduct.fault("peer", "network.not_a_member", FAULT_POINTS.minor);
	return { warnings, faults: conduct.faults, isBanned: conduct.banned("peer") };
}

it("a newcomer that a member does not know yet is not at fault", () => {
	const blameless = { warnings: 0, faults: 0, isBanned: false };
	expect(afterRefusals(EXCUSED_REFUSALS, 0)).toEqual(blameless);
	expect(afterRefusals(10_000, 1_000)).toEqual(blameless);
});

it("a stranger that keeps trying is banned", () => {
	expect(afterRefusals(EXCUSED_REFUSALS + 20, 0)).toEqual({ warnings: 20, faults: 20, isBanned: true });
});
