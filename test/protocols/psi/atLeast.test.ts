/** Organizations that learn which of their own keys at least some of all have. */
import { expect, it } from "vitest";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { isBearable, setsWithKeys } from "#crypto/psi/thresholdShares.ts";
import {
	decodeManyMessage,
	encodeManyMessage,
	type ManyMessage,
	type ManyOptions,
	standingIn,
} from "#protocols/psi/many/index.ts";
import type { MessageOf } from "#protocols/psi/many/messages.ts";
import { sealedKeys } from "#protocols/psi/many/setKeys.ts";
import { Comparison, keys } from "./manySimulation.ts";

/** Key 10 i + j is with i organizations, from the j-th one on. */
const heldBy = (key: number, place: number, count: number) =>
	(place - (key % 10) + count) % count < Math.floor(key / 10);
const keysAmong = (count: number) => (place: number) =>
	Array.from({ length: count }, (_, i) => Array.from({ length: count }, (_, j) => 10 * (i + 1) + j))
		.flat()
		.filter((key) => heldBy(key, place, count));

function comparisonOf(count: number, atLeast: number, change: Partial<ManyOptions> = {}, loss = 0) {
	return new Comparison(count, { atLeast, ...change }, loss, keysAmong(count));
}

function expectEnough({ lists }: Comparison, count: number, atLeast: number): void {
	for (let place = 0; place < count; place++) {
		const enough = keysAmong(count)(place).filter((key) => key >= 10 * atLeast);
		expect([...(lists[place] ?? [])].sort((a, b) => a - b)).toEqual(enough);
	}
}

it.each([
	[3, 2],
	[4, 3],
	[6, 4],
	[5, 5],
	[10, 6],
])("tells each of %i organizations which of its own keys %i have", { tags: "slow" }, (count, atLeast) => {
	const comparison = comparisonOf(count, atLeast);
	comparison.finish();
	expectEnough(comparison, count, atLeast);
	for (const peer of comparison.parties)
		expect(comparison.simulation.outputs(peer)).toEqual([{ kind: "done" }]);
});

it("ends although messages are lost", () => {
	const comparison = comparisonOf(6, 4, {}, 0.2);
	comparison.finish(600_000);
	expectEnough(comparison, 6, 4);
});

it("goes on after a crash of anybody at any moment", { tags: "slow" }, () => {
	for (let crashMs = 10; crashMs < 330; crashMs += 40) {
		const comparison = comparisonOf(4, 3);
		comparison.simulation.run({ untilMs: crashMs });
		comparison.crash(1);
		comparison.simulation.run({ untilMs: crashMs + 100 });
		comparison.add(1);
		comparison.finish();
		expectEnough(comparison, 4, 3);
		const journal = comparison.simulation.durable(comparison.parties[1] as PeerId);
		expect(standingIn(journal).isOver).toBe(true);
	}
});

it("tells only organizations that are to learn something", () => {
	const comparison = comparisonOf(4, 3, { recipients: keys.slice(2, 3).map(({ peer }) => peer) });
	comparison.finish();
	expect(comparison.lists.flatMap((list, place) => (list === undefined ? [] : [place]))).toEqual([2]);
	expect(comparison.machines.map(({ learned }) => learned?.matches)).toEqual([
		undefined,
		undefined,
		comparison.lists[2]?.length,
		undefined,
	]);
});

it("says once who is silent, and that it goes on", () => {
	const comparison = comparisonOf(4, 3);
	comparison.crash(3);
	comparison.finish(20_000);
	const [first, , , last] = comparison.parties as readonly PeerId[];
	const told = () => comparison.simulation.outputs(first as PeerId).filter(({ kind }) => kind !== "again");
	expect(told()).toEqual([{ kind: "waits", missing: [last] }]);
	comparison.add(3);
	comparison.finish();
	expect(told().map(({ kind }) => kind)).toEqual(["waits", "continues", "done"]);
	expectEnough(comparison, 4, 3);
});

it.each<[string, "deal" | "dealt", (sealed: readonly Uint8Array[]) => readonly Uint8Array[], string]>([
	["keys for fewer", "deal", (sealed) => sealed.slice(1), "psi.malformed"],
	[
		"keys that were changed",
		"dealt",
		(sealed) => sealed.map((key) => key.map((byte) => byte ^ 1)),
		"psi.bad_keys",
	],
	["no keys", "dealt", (sealed) => sealed.map(() => new Uint8Array()), "psi.bad_keys"],
])("ends on %s, and blames only a party that is certainly at fault", (_, kind, change, code) => {
	const comparison = comparisonOf(4, 3);
	const second = comparison.parties[1] as PeerId;
	comparison.simulation.intercept(({ from, message, ...rest }) => {
		if (message.kind !== "part" || message.message.kind !== kind || from !== second) return undefined;
		const changed = message.message as MessageOf<"deal" | "dealt">;
		const sealed = [...change(changed.sealed)];
		return [{ from, message: { ...message, message: { ...changed, sealed } }, ...rest }];
	});
	comparison.finish(10_000);
	const faults = comparison.parties.flatMap((peer) => comparison.simulation.faults(peer));
	// Keys that cannot be decrypted may have been changed by their dealer or by the hub.
	expect(new Set(faults.map(({ peer }) => peer))).toEqual(new Set(kind === "deal" ? [second] : []));
	expect(comparison.ended(2)).toMatchObject({ code });
});

it("draws keys that fit in a message, for as many organizations as can be asked for", () => {
	// Of all that are bearable the most bytes.
	const threshold = { holders: 13, fewest: 6 };
	expect(isBearable(threshold)).toBe(true);
	const shared = Array.from({ length: 13 }, () => randomBytes(32));
	const sealed = sealedKeys({ place: 1, threshold, shared, seed: randomBytes(32) });
	const message: ManyMessage = {
		kind: "part",
		hub: 13,
		message: { kind: "deal", session: randomBytes(32), sealed },
	};
	expect(decodeManyMessage(encodeManyMessage(message))).toMatchObject({ kind: "part", hub: 13 });
	for (let holders = 2; holders < 30; holders++)
		for (let fewest = 2; fewest <= holders; fewest++) {
			if (!isBearable({ holders, fewest })) continue;
			const sets = setsWithKeys({ holders, fewest }).filter(([first]) => first === 1);
			expect(sets.length * ((sets[0]?.length ?? 0) - 1)).toBeLessThanOrEqual(495 * 8);
		}
});

it("takes nothing that belongs to no comparison of the job", () => {
	const comparison = comparisonOf(3, 2);
	const [first, second] = comparison.parties as [PeerId, PeerId];
	for (const message of [
		{ kind: "working" },
		{ kind: "part", hub: 7, message: { kind: "working" } },
	] as const)
		comparison.simulation.inject({ from: second, to: first, message });
	comparison.finish();
	expect(comparison.simulation.faults(first)).toMatchObject([
		{ peer: second, code: "psi.malformed" },
		{ peer: second, code: "psi.malformed" },
	]);
	expectEnough(comparison, 3, 2);
});
