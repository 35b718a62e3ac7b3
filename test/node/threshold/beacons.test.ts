import { describe, expect, test } from "vitest";
import { KeyBeacons } from "#node/threshold/requests/beacons.ts";
import type { RequestDriver } from "#node/threshold/requests/requestDriver.ts";
import type { CurrentKey } from "#protocols/threshold/requests/index.ts";

const PUBLIC_KEY = new Uint8Array(32).fill(6);
const KEY = { keyset: { commitments: { beacon: [PUBLIC_KEY] } } } as unknown as CurrentKey;
const BEACON = new Uint8Array(32).fill(1);

function beaconsOf(node: { key: CurrentKey | undefined; nowMs: number }): KeyBeacons {
	const options = { federationId: "ab", key: () => node.key, nowMs: () => node.nowMs, isDue: () => true };
	const driver = { reconsider: () => undefined, ask: async () => BEACON } as unknown as RequestDriver;
	return new KeyBeacons(options, () => driver);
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

describe("a node that sees a decision before it has learned of the key", () => {
	function drawing() {
		const node = { key: undefined as CurrentKey | undefined, nowMs: 0 };
		const beacons = beaconsOf(node);
		const stopping = new AbortController();
		return { node, beacons, stopping, drawn: beacons.draw({ jobId: "job" }, PUBLIC_KEY, stopping.signal) };
	}

	test("waits for the key, then draws the beacon", async () => {
		const { node, beacons, drawn } = drawing();
		node.key = KEY;
		beacons.keyChanged();
		expect(await drawn).toEqual(BEACON);
	});

	test("stops waiting when the job stops", async () => {
		const { stopping, drawn } = drawing();
		stopping.abort(new Error("stopped"));
		await expect(drawn).rejects.toThrow("stopped");
	});
});
