/** Two to a hundred organizations that learn what all of them have. */
import { expect, it } from "vitest";
import { encodeCanonical, toHex } from "#crypto/encoding/cbor.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { generateAgreementKey } from "#crypto/primitives/keyAgreement.ts";
import {
	decodeManyMessage,
	type ManyMessage,
	type ManyOptions,
	standingIn,
} from "#protocols/psi/many/index.ts";
import { cardOf, sharedSecrets } from "#protocols/psi/many/session.ts";
import { COMMON, Comparison, keys, PLAN } from "./manySimulation.ts";

function expectCommon(lists: readonly (number[] | undefined)[], count: number): void {
	expect(new Set(lists[0])).toEqual(new Set(count === 2 ? [...COMMON, 101] : COMMON));
	for (let place = 0; place < count; place++) expect(lists[place]).toEqual(lists[0]);
}

it.each([2, 3, 100])(
	"tells %i organizations what all have in common, in one order",
	{ tags: "slow" },
	(count) => {
		const comparison = new Comparison(count);
		comparison.finish();
		expectCommon(comparison.lists, count);
	},
);

it("ends although messages are lost", () => {
	const comparison = new Comparison(4, {}, 0.2);
	comparison.finish(600_000);
	expectCommon(comparison.lists, 4);
});

it("goes on after a crash of anybody at any moment, and tells all the same order", () => {
	for (let crashMs = 10; crashMs < 260; crashMs += 30)
		for (const place of [0, 2]) {
			const comparison = new Comparison(3);
			comparison.simulation.run({ untilMs: crashMs });
			comparison.crash(place);
			comparison.simulation.run({ untilMs: crashMs + 100 });
			comparison.add(place);
			comparison.finish();
			expectCommon(comparison.lists, 3);
		}
});

it("says who is silent, and goes on when it is back", () => {
	const comparison = new Comparison(3);
	comparison.crash(2);
	comparison.finish(20_000);
	const [hub, second, third] = comparison.parties as [PeerId, PeerId, PeerId];
	for (const peer of [hub, second])
		expect(comparison.simulation.outputs(peer)).toEqual([{ kind: "waits", missing: [third] }]);
	comparison.add(2);
	comparison.finish();
	expect(comparison.simulation.outputs(hub).map(({ kind }) => kind)).toContain("done");
	expectCommon(comparison.lists, 3);
});

it("tells nothing to organizations that are to learn nothing", () => {
	const comparison = new Comparison(3, { recipients: keys.slice(0, 2).map(({ peer }) => peer) });
	const told = new Set<PeerId>();
	comparison.simulation.intercept(({ to, message }) => {
		if (message.kind === "common") told.add(to);
		return undefined;
	});
	comparison.finish();
	expect(comparison.machines.map(({ done }) => done)).toEqual([true, true, true]);
	expect([...told]).toEqual([comparison.parties[1]]);
	expect(comparison.lists).toHaveLength(2);
});

it("ends, and says only that, where fewer records are common than agreed", () => {
	const comparison = new Comparison(3, { fewest: 4 });
	comparison.finish(5000);
	for (const place of [0, 1, 2]) {
		expect(comparison.ended(place)).toMatchObject({ code: "psi.too_few_common" });
		expect(comparison.ended(place)?.reason).toMatch(/fewer than 4/);
	}
	expect(comparison.lists).toEqual([]);
});

it("accepts no list from the hub with fewer of its records than agreed", () => {
	const comparison = new Comparison(3, { fewest: 3 });
	// The last tag is no longer that of a common key.
	comparison.simulation.intercept(({ message, ...rest }) =>
		message.kind === "common"
			? [{ ...rest, message: { ...message, content: message.content.slice().fill(0, -12) } }]
			: undefined,
	);
	comparison.finish(5000);
	for (const place of [1, 2]) {
		expect(comparison.machines[place]?.done).toBe(false);
		expect(comparison.ended(place)?.code).toBe("psi.too_few_common");
	}
});

it("passes on a party's reason for ending as that party's word, not the hub's", () => {
	const comparison = new Comparison(3);
	const [hub, second, third] = comparison.parties as [PeerId, PeerId, PeerId];
	const reason = `The set intersection was restarted 8 times (8 by ${second})`.padEnd(1000);
	const message = { kind: "end", code: "psi.too_many_questions", reason } as const;
	comparison.simulation.inject({ from: third, to: hub, message });
	comparison.finish(5000);
	expect(comparison.ended(1)).toMatchObject({
		by: hub,
		reason: expect.stringMatching(`^${third} reports: `),
	});
});

/** Keeps the comparison from finishing: the hub never receives the last party's table. */
function withoutLastTable(comparison: Comparison): void {
	comparison.simulation.intercept(({ from, message }) =>
		message.kind === "table" && from === comparison.parties.at(-1) ? [] : undefined,
	);
}

function restart(comparison: Comparison, place: number, change: Partial<ManyOptions> = {}): void {
	comparison.finish(500);
	comparison.crash(place);
	comparison.add(place, change);
	comparison.finish(2500);
}

it("answers a hub that forgets its sessions eight times, also after an own restart", () => {
	const comparison = new Comparison(3);
	const [hub, second] = comparison.parties as [PeerId, PeerId];
	withoutLastTable(comparison);
	for (let session = 0; session < 8; session++) {
		comparison.finish(3000);
		// Only a party that restarts itself forgets the number of its session.
		for (const place of [0, 1, 2]) comparison.crash(place);
		for (const place of [0, 1, 2]) comparison.add(place, place === 0 ? { writeAheads: [] } : {});
	}
	comparison.finish(3000);
	expect(standingIn(comparison.simulation.durable(second)).answered).toBe(8);
	const faults = comparison.parties.flatMap((peer) => comparison.simulation.faults(peer));
	expect(faults).toContainEqual(expect.objectContaining({ peer: hub, code: "psi.too_many_questions" }));
});

it("ends at the eighth restart and names those who caused them, not the hub that asked again", () => {
	const comparison = new Comparison(3);
	const [hub, second, third] = comparison.parties as [PeerId, PeerId, PeerId];
	withoutLastTable(comparison);
	for (const place of [2, 2, 0, 2, 2, 2, 2]) restart(comparison, place);
	expect(comparison.ended(0)).toBeUndefined();
	restart(comparison, 2);
	expect(comparison.simulation.faults(hub)).toMatchObject([{ peer: third, code: "psi.too_many_questions" }]);
	expect(comparison.simulation.faults(second)).toEqual([]);
	expect(comparison.ended(1)?.reason).toContain(`7 by ${third}, 1 by ${hub}`);
	expect(standingIn(comparison.simulation.durable(second)).answered).toBe(8);
});

it("does not blame the hub for answers of an earlier release, whose hub counted no sessions", () => {
	const comparison = new Comparison(3);
	const second = comparison.parties[1] as PeerId;
	comparison.crash(1);
	comparison.add(1, { writeAheads: Array.from({ length: 8 }, () => encodeCanonical({ kind: "answered" })) });
	comparison.finish(5000);
	expect(comparison.ended(1)?.code).toBe("psi.too_many_questions");
	expect(comparison.simulation.faults(second)).toEqual([]);
});

it("never enters a session twice, since two tables of the same shares reveal its keys to the hub", () => {
	const comparison = new Comparison(3);
	const [hub, second] = comparison.parties as [PeerId, PeerId];
	const toSecond: ManyMessage[] = [];
	const tables = new Map<string, Set<string>>();
	withoutLastTable(comparison);
	comparison.simulation.intercept(({ from, to, message }) => {
		if (to === second) toSecond.push(message);
		if (from === second && message.kind === "table") {
			const session = toHex(message.session);
			tables.set(session, (tables.get(session) ?? new Set<string>()).add(toHex(message.content)));
		}
		return undefined;
	});
	comparison.finish(500);
	const firstSession = [...toSecond];
	restart(comparison, 0);
	for (const message of firstSession) comparison.simulation.inject({ from: hub, to: second, message });
	comparison.finish(500);
	expect([...tables.values()].map(({ size }) => size)).toEqual([1, 1]);
	restart(comparison, 0, { writeAheads: comparison.simulation.durable(hub).slice(0, 1) });
	expect(comparison.simulation.faults(second)).toMatchObject([{ peer: hub, code: "psi.malformed" }]);
});

it("blames nobody for an answer that fails at this node", () => {
	const comparison = new Comparison(3);
	comparison.broken.set(1, ["multiply", "job.stopped"]);
	comparison.finish(5000);
	expect(comparison.ended(1)?.code).toBe("job.stopped");
	expect(comparison.simulation.faults(comparison.parties[1] as PeerId)).toEqual([]);
});

it.each<[string, ManyMessage["kind"], (message: never) => object, string]>([
	[
		"half an answer",
		"answer",
		({ content }: { content: Uint8Array }) => ({ content: content.subarray(32) }),
		"psi.malformed",
	],
	[
		"what is no point",
		"answer",
		({ content }: { content: Uint8Array }) => ({ content: content.map(() => 255) }),
		"psi.bad_point",
	],
	[
		"a point of small order",
		"answer",
		({ content }: { content: Uint8Array }) => ({ content: content.map(() => 0) }),
		"psi.bad_point",
	],
	[
		"too short a table",
		"table",
		({ content }: { content: Uint8Array }) => ({ content: content.subarray(0, 99) }),
		"psi.bad_table",
	],
	["a table without end", "table", () => ({ chunks: 1000 }), "psi.malformed"],
	["another job", "hello", () => ({ plan: sha256(Uint8Array.of(2)) }), "psi.other_plan"],
	[
		"a key that it did not sign",
		"hello",
		({ card }: { card: object }) => ({ card: { ...card, nonce: new Uint8Array(16) } }),
		"psi.bad_card",
	],
])("names who sends %s, and ends", (_, kind, change, code) => {
	const comparison = new Comparison(3);
	const [hub, second] = comparison.parties as [PeerId, PeerId];
	comparison.simulation.intercept(({ from, message, ...rest }) =>
		message.kind === kind && from === second
			? [{ from, message: { ...message, ...change(message as never) } as ManyMessage, ...rest }]
			: undefined,
	);
	comparison.finish(10_000);
	expect(comparison.simulation.faults(hub)).toMatchObject([{ peer: second, code }]);
	expect([0, 1, 2].map((place) => comparison.ended(place)?.code)).toEqual([code, code, code]);
	expect(comparison.lists).toEqual([]);
});

it("keeps a hub from standing in for the others, and from asking for more keys in one session", () => {
	const stand = new Comparison(3);
	const [hub, second, third] = stand.parties as [PeerId, PeerId, PeerId];
	stand.simulation.intercept(({ message, ...rest }) =>
		message.kind === "begin"
			? [{ ...rest, message: { ...message, cards: message.cards.map(() => message.cards[0] as never) } }]
			: undefined,
	);
	stand.finish(10_000);
	expect(stand.simulation.faults(third)).toMatchObject([{ peer: hub, code: "psi.bad_card" }]);
	const more = new Comparison(3);
	more.simulation.intercept(({ message, ...rest }) =>
		message.kind === "ask" && rest.to === second
			? [
					{ ...rest, message },
					{ ...rest, message: { ...message, content: message.content.subarray(32) } },
				]
			: undefined,
	);
	more.finish(10_000);
	expect(more.simulation.faults(second)).toMatchObject([{ peer: hub, code: "psi.too_many" }]);
});

it("gives every two a secret of their own, also where one has taken another's key", () => {
	const [a, b, c] = keys as unknown as [(typeof keys)[0], (typeof keys)[0], (typeof keys)[0]];
	const [own, other] = [generateAgreementKey(), generateAgreementKey()];
	const cards = [a, b, c].map((key, place) =>
		cardOf(key, PLAN, new Uint8Array(16), (place === 0 ? own : other).publicKey),
	);
	const [withSecond, withThird] = sharedSecrets(PLAN, own, cards, 0);
	expect(withSecond).not.toEqual(withThird);
	expect(sharedSecrets(PLAN, other, cards, 1)[0]).toEqual(withSecond);
});

it("says nothing of what went wrong with own records, and tries again what a worker lost", () => {
	const comparison = new Comparison(3);
	comparison.broken.set(2, ["evaluate", "data.changed"]);
	comparison.finish(10_000);
	expect(comparison.ended(2)?.reason).toBe("broken");
	expect(comparison.ended(1)?.reason).toBe(
		`${comparison.parties[2]} reports: a local error stopped the job at that node`,
	);
	const lost = new Comparison(3);
	lost.broken.set(1, ["encode", "workers.crashed"]);
	lost.simulation.run({ untilMs: 200, until: () => lost.ended(1) !== undefined });
	expect(lost.ended(1)?.code).toBe("workers.crashed");
});

it("says nothing to strangers", () => {
	const comparison = new Comparison(2);
	const stranger = keys[100]?.peer as PeerId;
	comparison.simulation.inject({
		from: stranger,
		to: comparison.parties[0] as PeerId,
		message: { kind: "over" },
	});
	comparison.finish();
	expect(comparison.simulation.faults(comparison.parties[0] as PeerId)).toMatchObject([
		{ peer: stranger, code: "psi.stranger" },
	]);
	expect(() => decodeManyMessage(Uint8Array.of(1))).toThrow(
		expect.objectContaining({ code: "psi.malformed" }),
	);
});
