/** `earlierRelease.json` has the records of three simulated members, as the code of protocol version 2 wrote them. */
import { expect, test } from "vitest";
import { toHex } from "#crypto/encoding/cbor.ts";
import { publicKey } from "#crypto/threshold/keyset.ts";
import stored from "./earlierRelease.json" with { type: "json" };
import { KeySimulation } from "./keySimulation.ts";

function upgraded(disks: readonly (readonly string[])[]): KeySimulation {
	const decode = (record: string) => new Uint8Array(Buffer.from(record, "base64"));
	return new KeySimulation({ members: 4, joined: 3, disks: disks.map((disk) => disk.map(decode)) });
}

function expectStoredKey(federation: KeySimulation, epoch: number): void {
	federation.run(epoch);
	expect(federation.common.epoch).toBe(epoch);
	expect(toHex(publicKey(federation.common, "signing"))).toBe(stored.signingKey);
	expect(federation.running.flatMap((index) => federation.simulation.faults(federation.peer(index)))).toEqual(
		[],
	);
}

test("a stored epoch of an earlier release opens, and is reshared to a new member", () => {
	const federation = upgraded(stored.second);
	expectStoredKey(federation, 2);
	federation.join(3);
	expectStoredKey(federation, 3);
});

test("a member catches up with an epoch of an earlier release", () => {
	const federation = upgraded(stored.second.with(0, stored.first[0] as string[]));
	federation.approve(0);
	expectStoredKey(federation, 2);
});

test("an epoch that was notarized before the upgrade is decided after it", () => {
	const federation = upgraded(stored.voting);
	federation.refresh(0);
	federation.wait(60_000);
	for (const index of federation.running) federation.approve(index);
	// The refresh needs an epoch of its own.
	expectStoredKey(federation, 3);
});
