/** The offer exchange on the simulated network: catching up, replays, strangers, floods and hostile lists. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { PAUSE_MS, REFRESH_MS } from "#protocols/offers/exchange.ts";
import { decodeOfferMessage, type OfferMessage } from "#protocols/offers/messages.ts";
import {
	decodeOffers,
	encodeOffers,
	MAX_LIST_BYTES,
	MAX_OFFERS,
	MAX_POSITIONAL_FEATURES,
	MAX_TEXT_LENGTH,
	MAX_VALUES,
} from "#protocols/offers/offerList.ts";
import { registeredSchemaShape } from "#src/data/schema.ts";
import type { Envelope } from "#testnet/simulate/machines.ts";
import { OfferSimulation, offersWith, PEERS } from "./offerSimulation.ts";

const [A, B, C] = PEERS as [string, string, string];
const SETTLE_MS = 4 * PAUSE_MS;

function started() {
	const net = new OfferSimulation();
	const traffic: Envelope<OfferMessage>[] = [];
	net.intercept((envelope) => void traffic.push(envelope));
	net.publish(A, offersWith(1));
	net.runFor(SETTLE_MS);
	const sent = (from: string, to: string, kind: string) =>
		traffic.filter((one) => one.from === from && one.to === to && one.message.kind === kind);
	return { net, traffic, sent };
}

describe("the exchange", () => {
	it("ends with every member's latest list, after any changes, restarts and outages", async () => {
		const event = fc.record({
			kind: fc.constantFrom("publish", "withdraw", "restart", "isolate"),
			peer: fc.constantFrom(...PEERS),
			pauseMs: fc.nat(1500),
		});
		await fc.assert(
			fc.property(fc.nat(), fc.array(event, { maxLength: 10 }), (seed, events) => {
				const net = new OfferSimulation({ seed });
				const latest = new Map(PEERS.map((peer) => [peer, new Map() as ReturnType<typeof offersWith>]));
				for (const [at, { kind, peer, pauseMs }] of events.entries()) {
					net.runFor(pauseMs);
					if (kind === "restart") net.boot(peer);
					else if (kind === "isolate") net.partition([PEERS.filter((other) => other !== peer)]);
					else {
						latest.set(peer, kind === "publish" ? offersWith(at + 1) : new Map());
						net.publish(peer, latest.get(peer)!);
					}
				}
				net.heal();
				const pairs = PEERS.flatMap((one) =>
					PEERS.filter((other) => other !== one).map((other) => [one, other]),
				);
				if (events.some(({ kind }) => kind === "isolate"))
					for (const [one, other] of pairs) net.perform(one!, net.machine(one!).linked(other!, net.nowMs));
				net.runFor(SETTLE_MS);
				for (const [one, other] of pairs)
					expect(net.machine(one!).offersOf(other!)).toEqual(latest.get(other!));
				expect(PEERS.flatMap((peer) => net.faults(peer))).toEqual([]);
			}),
			{ numRuns: 30 },
		);
	});

	it("repairs a lost notice at the next refresh, and does not resend a list that is held", () => {
		const { net, traffic, sent } = started();
		net.partition([[A, C]]);
		net.publish(A, offersWith(2));
		net.runFor(SETTLE_MS);
		net.heal();
		traffic.length = 0;
		expect(net.machine(B).offersOf(A)).toEqual(offersWith(1));
		net.runFor(REFRESH_MS);
		expect(net.machine(B).offersOf(A)).toEqual(offersWith(2));
		expect(sent(A, C, "answer").map(({ message }) => "list" in message)).toEqual([false]);
	});

	it("ignores replayed answers, also after a restart, and those of another member", () => {
		const { net, sent } = started();
		const old = sent(A, B, "answer");
		net.publish(A, offersWith(2));
		net.runFor(SETTLE_MS);
		for (const envelope of old) for (const from of [A, C]) net.inject({ ...envelope, from });
		net.runFor(SETTLE_MS);
		expect([A, C].map((peer) => net.machine(B).offersOf(peer))).toEqual([offersWith(2), new Map()]);
		net.crash(A);
		net.boot(B);
		net.runFor(1);
		for (const { message } of old) net.machine(B).receive(A, message, net.nowMs);
		expect(net.machine(B).offersOf(A)).toBeUndefined();
	});

	it("drops a former member's offers, and sends it nothing until it joins again", () => {
		const { net, traffic } = started();
		net.setMembers(A, [A, C]);
		expect(net.machine(A).offersOf(B)).toBeUndefined();
		traffic.length = 0;
		net.publish(A, offersWith(2));
		net.boot(B);
		net.runFor(REFRESH_MS + SETTLE_MS);
		expect(traffic.filter(({ from, to }) => from === A && to === B)).toEqual([]);
		net.setMembers(A, PEERS);
		net.runFor(SETTLE_MS);
		expect(net.machine(B).offersOf(A)).toEqual(offersWith(2));
	});

	it("paces its requests and answers under a flood, by the size of the list", () => {
		const { net, traffic, sent } = started();
		const values = Array.from({ length: 320 }, (_, at) => `${at}`.padEnd(500, "x"));
		const large = new Map([["large", registeredSchemaShape.parse(withValues(values))]]);
		net.publish(A, large);
		net.runFor(20_000);
		traffic.length = 0;
		for (let serial = 0; serial < 1000; serial++) {
			net.inject({ from: B, to: A, message: { kind: "ask", request: { run: 0, serial } } });
			net.inject({ from: C, to: A, message: { kind: "changed" } });
			net.runFor(10);
		}
		expect(sent(A, B, "answer")).toHaveLength(1);
		expect(sent(A, C, "ask")).toHaveLength(10);
	});

	it("forgets and blames a member whose list is invalid, and leaves it alone for a while", () => {
		const { net, traffic, sent } = started();
		net.intercept((one) =>
			one.from === A && one.message.kind === "answer"
				? [{ ...one, message: { ...one.message, list: Uint8Array.of(0xff) } }]
				: undefined,
		);
		traffic.length = 0;
		for (const largest of [2, 3, 4]) {
			net.publish(A, offersWith(largest));
			net.runFor(SETTLE_MS);
		}
		expect(net.machine(B).offersOf(A)).toBeUndefined();
		expect(net.faults(B)).toMatchObject([{ peer: A, code: "offers.malformed" }]);
		expect(sent(B, A, "ask")).toHaveLength(1);
	});
});

function withValues(values: readonly unknown[]) {
	return { name: "s", features: { scale: "unit", columns: [{ name: "c", kind: "category", values }] } };
}

describe("a list", () => {
	const decoded = (list: unknown) => decodeOffers(encodeCanonical(list as never));
	const single = (schema: object) => [{ name: "a", schema }];
	const numbers = (length: number) => Array.from({ length }, (_, at) => at);
	const schema = withValues(["x"]);

	it.each<[string, number, (size: number) => unknown]>([
		["datasets", MAX_OFFERS, (size) => numbers(size).map((at) => ({ name: `${100 + at}`, schema }))],
		["characters", MAX_TEXT_LENGTH, (size) => single(withValues(["x".repeat(size)]))],
		// The list has 12 values besides the categories.
		["values", MAX_VALUES, (size) => single(withValues(numbers(size - 12)))],
		[
			"positional",
			MAX_POSITIONAL_FEATURES,
			(count) => single({ name: "s", features: { count, bounds: [0, 1], scale: "unit" } }),
		],
	])("is refused just past its limit on %s", (what, limit, listOf) => {
		expect(decoded(listOf(limit)).size).toBeGreaterThan(0);
		expect(() => decoded(listOf(limit + 1))).toThrow(`${limit} ${what}`);
	});

	it("is refused just past its limit on bytes", () => {
		const answer = (size: number) =>
			encodeCanonical({
				kind: "answer",
				request: { run: 2 ** 50, serial: 2 ** 50 },
				list: new Uint8Array(size),
			});
		expect(decodeOfferMessage(answer(MAX_LIST_BYTES)).kind).toBe("answer");
		expect(() => decodeOfferMessage(answer(MAX_LIST_BYTES + 1))).toThrow(/malformed/);
		expect(() => decodeOffers(new Uint8Array(MAX_LIST_BYTES + 1))).toThrow("256 KiB");
	});

	it("is refused with a repeated or unsafe name, an unknown key, or any other shape", async () => {
		const lists = [
			[...single(schema), ...single(schema)],
			[{ name: "\u001b[2J", schema }],
			[{ name: "a", schema, rows: 5 }],
			single({ ...schema, derivation: { from: schema, columns: [] } }),
		];
		for (const list of lists) expect(() => decoded(list)).toThrow("is not valid");
		await fc.assert(
			fc.property(
				fc.constantFrom("label", "features", "name"),
				fc.dictionary(fc.string(), fc.jsonValue()),
				(key, value) => {
					expect(() => decoded(single({ ...schema, [key]: value }))).toThrow("is not valid");
				},
			),
		);
	});

	it("does not carry the formats of a file", () => {
		const columns = { weight: { kind: "number", bounds: [0, 300], decimal: "comma" } };
		const own = registeredSchemaShape.parse({ name: "s", features: { scale: "unit", columns } });
		expect(Buffer.from(encodeOffers(new Map([["a", own]]))).includes("comma")).toBe(false);
	});
});
