import { expect, test } from "vitest";
import { KeyBeacons } from "../../../node/keys/requests/beacons.ts";
import type { CurrentKey } from "../../../protocols/threshold/requests/index.ts";

const KEY = { keyset: { commitments: { beacon: [new Uint8Array(32).fill(6)] } } } as unknown as CurrentKey;

function beaconsOf(node: { key: CurrentKey | undefined; nowMs: number }): KeyBeacons {
	const options = { federationId: "ab", key: () => node.key, nowMs: () => node.nowMs, isDue: () => true };
	return new KeyBeacons(options, () => expect.unreachable("no beacon is drawn"));
}

test("a key is settled 30 s after this node learned it", () => {
	const node = { key: undefined as CurrentKey | undefined, nowMs: 0 };
	const beacons = beaconsOf(node);
	node.key = KEY;
	beacons.keyChanged();
	node.nowMs = 29_999;
	expect(beacons.isSettled).toBe(false);
	node.nowMs = 30_000;
	expect(beacons.isSettled).toBe(true);
});

test("a key from the store is settled at once after a restart", () => {
	const beacons = beaconsOf({ key: KEY, nowMs: 0 });
	beacons.keyChanged();
	expect(beacons.isSettled).toBe(true);
});
