import * as fc from "fast-check";
import { expect, test } from "vitest";
import { publicKey } from "#crypto/threshold/keyset.ts";
import { sampleSize } from "../../sampleSize.ts";
import { KeySimulation } from "./keySimulation.ts";

const event = fc.record({
	what: fc.constantFrom("join", "leave", "crash", "refresh", "threshold"),
	whom: fc.nat(7),
	afterMs: fc.nat(8000),
});

/** At most one member is away at a time, so that there is always a quorum. */
test("whatever happens, members end with one key and their shares of it", {
	tags: "slow",
	timeout: 60_000,
}, async () => {
	await fc.assert(
		fc.property(fc.integer(), fc.array(event, { minLength: 1, maxLength: 8 }), (seed, events) => {
			const federation = new KeySimulation({ members: 8, joined: 5, seed, lossProbability: 0.05 });
			federation.hasApproved = () => true;
			federation.run();
			const before = publicKey(federation.common, "signing");
			const { simulation } = federation;
			let away: number | undefined;
			for (const { what, whom, afterMs } of events) {
				simulation.run({ untilMs: simulation.nowMs + afterMs });
				const members = federation.chain.electorate.members;
				const isMember = members.includes(federation.peer(whom));
				if (away !== undefined) federation.restart(away);
				away = undefined;
				if (what === "join" && !isMember && !federation.machines.has(federation.peer(whom)))
					federation.join(whom);
				if (what === "leave" && isMember && members.length > 4) federation.leave(whom);
				if (what === "crash" && isMember) {
					federation.crash(whom);
					away = whom;
				}
				if (what === "refresh" && isMember && federation.key(whom)?.share !== undefined)
					federation.refresh(whom);
				if (what === "threshold")
					federation.change({
						by: federation.running[0] as number,
						change: {
							kind: "rules",
							rules: { ...federation.chain.head.rules, thresholdKey: { threshold: 2 + (whom % 4) } },
						},
					});
			}
			if (away !== undefined) federation.restart(away);
			simulation.run({ untilMs: simulation.nowMs + 90_000 });
			for (const index of federation.running) federation.approve(index);
			federation.run();
			expect(federation.common.charterVersion).toBeGreaterThan(0);
			expect(federation.common.holders).toEqual(federation.chain.electorate.members);
			expect(publicKey(federation.common, "signing")).toEqual(before);
			for (const index of federation.running) expect(simulation.faults(federation.peer(index))).toEqual([]);
		}),
		{ numRuns: sampleSize(5) },
	);
});
