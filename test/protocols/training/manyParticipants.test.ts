/** Recovery in a large job puts a bounded load on each participant. */
import { expect, test } from "vitest";
import { EffectCollector } from "#protocols/effects.ts";
import type { Checkpoint } from "#protocols/training/checkpoint.ts";
import type { Collector } from "#protocols/training/contract.ts";
import { CatchUp } from "#protocols/training/recovery/catchUp.ts";

test("200 reported positions draw 32 states between two polls", () => {
	const others = Array.from({ length: 200 }, (_, place) => `peer-${100 + place}`);
	const electorate = { members: [...others, "self"], corruption: 1 };
	const electorateOf = () => electorate;
	const head = { round: 0, previous: new Uint8Array(32) } as Checkpoint;
	const standing = () => ({ head, certified: head, proof: undefined });
	const catchUp = new CatchUp(
		{ federationId: "ab".repeat(32), jobId: "job", self: "self", electorateOf },
		standing,
	);
	const ahead = { kind: "status", round: 3, from: new Uint8Array(32).fill(1), asks: false } as const;

	for (const nowMs of [0, 1000]) {
		const out: Collector = new EffectCollector();
		catchUp.poll(new EffectCollector(), nowMs);
		for (const peer of others) catchUp.compare(out, peer, ahead);
		expect(out.effects().send).toHaveLength(32);
	}
});
