/** A ring of 14 whose members send each other their shares, the masked sum and its secrets. */
import { describe, expect, test } from "vitest";
import { cohortGraph } from "#protocols/aggregation/cohort/cohortGraph.ts";
import type { CohortParameters } from "#protocols/aggregation/index.ts";
import { decodeMessage, encodeMessage } from "#protocols/aggregation/wire/messages.ts";
import type { PeerId } from "#protocols/contract.ts";
import type { Envelope } from "#testnet/simulate/machines.ts";
import {
	type CohortMessage,
	type CohortOptions,
	CohortSimulation,
	keysForTests,
} from "./cohortSimulation.ts";
import { blamed, corrupt, resign } from "./corruption.ts";
import { dropAt, expectAgreement, LAST_WORDS } from "./dropouts.ts";

/** The outermost mates hold no shares. */
const RING: CohortParameters = { graph: "ring", holders: 4, threshold: 3, mates: 6, windowSurvivors: 1 };
const KEYS = keysForTests(14);
const PEERS = KEYS.map(({ peer }) => peer);
const GRAPH = cohortGraph(PEERS, RING, new Uint8Array(32).fill(1));
const ALL = [...PEERS.keys()];
const COORDINATOR = PEERS[0] as PeerId;
const RELAYS = 4;
/** Long enough that the coordinator repeats no payload within a test's bound. */
const PHASE_MS = 60_000;

function relayingCohort(options: CohortOptions = {}) {
	const cohort = new CohortSimulation({
		members: PEERS.length,
		keys: KEYS,
		corruption: 2,
		minimumSurvivors: 8,
		length: 9,
		cohort: RING,
		configure: (config) => ({
			...config,
			phaseTimeoutMs: PHASE_MS,
		}),
		...options,
	});
	const traffic: Envelope<CohortMessage>[] = [];
	cohort.simulation.intercept((envelope) => void traffic.push(envelope));
	const sent = (kind: CohortMessage["kind"]) => traffic.filter(({ message }) => message.kind === kind);
	return { cohort, traffic, sent };
}

/** Everybody has the sum of all inputs, from the first coordinator and within this time. */
function expectWholeSum(cohort: CohortSimulation, withinMs: number): void {
	cohort.runUntilEnded(ALL, withinMs);
	expect(expectAgreement(cohort, ALL)).toEqual(PEERS);
	expect(cohort.released(0)?.iteration).toBe(0);
}

const blames = (cohort: CohortSimulation) => ALL.flatMap((index) => blamed(cohort, index));
const flipped = (bytes: Uint8Array) => bytes.map((byte) => byte ^ 1);

// Spec: AGG-15, AGG-16
test("the coordinator forwards no share, and sends each payload to the relays alone", () => {
	const { cohort, traffic, sent } = relayingCohort();
	expectWholeSum(cohort, 2000);
	const late = sent("missingShares").map(({ from }) => from);
	expect(
		sent("shares")
			.map(({ to }) => to)
			.sort(),
	).toEqual(late.sort());
	expect(late.length).toBeLessThan(3);
	const payloads = traffic.filter(({ from, blob }) => from === COORDINATOR && blob !== undefined);
	expect(payloads.map(({ message }) => message.kind)).toEqual([
		...Array(RELAYS).fill("propose"),
		...Array(RELAYS).fill("opening"),
	]);
	expect(blames(cohort)).toEqual([]);
});

test("a complete graph passes nothing on", () => {
	const { cohort, traffic } = relayingCohort({ cohort: { graph: "complete" } });
	expectWholeSum(cohort, 2000);
	const passed = traffic.filter(({ from, to }) => from !== COORDINATOR && to !== COORDINATOR);
	expect(passed).toEqual([]);
});

// Spec: AGG-15
describe("a dealer's direct shares", () => {
	const DEALER = 6;
	const dealer = PEERS[DEALER] as PeerId;
	const others = (peers: readonly PeerId[]) => peers.filter((peer) => peer !== COORDINATOR).sort();
	const askersFor = (sent: ReturnType<typeof relayingCohort>["sent"]) =>
		sent("missingShares")
			.filter(({ message }) => "dealers" in message && (message.dealers as PeerId[]).includes(dealer))
			.map(({ from }) => from)
			.sort();

	test("come from the coordinator if they are withheld", () => {
		const { cohort, sent } = relayingCohort();
		corrupt(cohort, DEALER, "directShare", () => null);
		expectWholeSum(cohort, 2000);
		expect(askersFor(sent)).toEqual(others(GRAPH.neighboursOf(dealer)));
		for (const { message } of sent("shares"))
			expect("dealt" in message && message.dealt.length).toBeLessThan(3);
	});

	test("are not used if they belong to another bundle than the coordinator's", () => {
		const { cohort, sent } = relayingCohort();
		corrupt(cohort, DEALER, "directShare", (message) => {
			const bundle = resign(KEYS[DEALER], { ...message.bundle, edgeTags: flipped(message.bundle.edgeTags) });
			return { message: { ...message, bundle } };
		});
		expectWholeSum(cohort, 2000);
		expect(askersFor(sent)).toEqual(others(GRAPH.neighboursOf(dealer)));
		expect(blames(cohort)).toEqual([]);
	});

	test("cause no complaint and no blame of the coordinator if their ciphertext is altered", () => {
		const { cohort, sent } = relayingCohort();
		corrupt(cohort, DEALER, "directShare", (message) => ({
			message: { ...message, sealed: flipped(message.sealed) },
		}));
		expectWholeSum(cohort, 2000);
		expect(askersFor(sent)).toEqual(others(GRAPH.holdersOf(dealer)));
		expect(sent("openRequest")).toEqual([]);
		expect(blames(cohort)).toEqual([]);
	});

	test("cannot be replaced by another member", () => {
		const { cohort, sent } = relayingCohort();
		cohort.simulation.intercept((envelope) => {
			const { from, to, message } = envelope;
			if (from !== dealer || message.kind !== "directShare") return undefined;
			const forger = GRAPH.neighboursOf(to).find((peer) => peer !== dealer) as PeerId;
			const forged = { ...message, sealed: flipped(message.sealed) };
			cohort.deliver(dealer, PEERS.indexOf(to), message);
			cohort.deliver(forger, PEERS.indexOf(to), forged);
			return [];
		});
		expectWholeSum(cohort, 2000);
		expect(askersFor(sent)).toEqual([]);
	});

	test("are forwarded once, however often a holder asks", () => {
		const { cohort, sent } = relayingCohort();
		corrupt(cohort, DEALER, "directShare", () => null);
		cohort.simulation.intercept((one) =>
			one.message.kind === "missingShares" ? [one, one, one] : undefined,
		);
		expectWholeSum(cohort, 2000);
		const receivers = sent("shares").map(({ to }) => to);
		expect(receivers).toEqual([...new Set(receivers)]);
	});

	test("reach their holders even if another holder is silent until the deadline", () => {
		const { cohort } = relayingCohort({ timing: { heartbeatMs: 1000, suspicionMs: 3000, stallMs: 600_000 } });
		const silent = PEERS.findLastIndex(
			(peer) => peer !== dealer && !GRAPH.neighboursOf(dealer).includes(peer),
		);
		corrupt(cohort, DEALER, "directShare", () => null);
		corrupt(cohort, silent, "ack", () => null);
		corrupt(cohort, silent, "missingShares", () => null);
		cohort.runUntilEnded(ALL, PHASE_MS + 2000);
		expect(expectAgreement(cohort, ALL)).toEqual(PEERS.toSpliced(silent, 1));
	});
});

// Spec: AGG-5, AGG-15
describe("a coordinator's list of sharings", () => {
	test("of the wrong length is blamed, and not acknowledged", () => {
		const { cohort, sent } = relayingCohort();
		corrupt(cohort, 0, "shareList", (message, { to }) =>
			to === PEERS[6] ? { message: { ...message, hashes: message.hashes.subarray(32) } } : {},
		);
		cohort.simulation.run({ untilMs: 2000 });
		expect(blamed(cohort, 6)).toEqual(["0 aggregation.bad_shares"]);
		expect(sent("ack").map(({ from }) => from)).not.toContain(PEERS[6]);
	});

	test("that hides a member of the share set gets no input from the holder", () => {
		const { cohort } = relayingCohort();
		corrupt(cohort, 0, "shareList", (message, { to }) =>
			to === PEERS[6] ? { message: { ...message, hashes: message.hashes.slice().fill(0, 0, 32) } } : {},
		);
		cohort.simulation.run({ untilMs: 2000 });
		expect(blamed(cohort, 6)).toEqual(["0 aggregation.bad_share_set"]);
		expect(cohort.output(6, "input_wanted")).toBeUndefined();
	});

	test("longer than any neighborhood cannot be decoded", () => {
		const list = { kind: "shareList", sid: new Uint8Array(32), hashes: new Uint8Array(32 * 513) } as const;
		expect(() => decodeMessage(encodeMessage(list))).toThrow(
			expect.objectContaining({ code: "aggregation.malformed" }),
		);
	});
});

// Spec: AGG-7, AGG-11, AGG-16
describe.each([
	["sum", "sumRequest", "propose"],
	["opening", "outcomeRequest", "opening"],
] as const)("relays of the %s", (kind, request, source) => {
	const isRelayed = ({ from, message }: Envelope<CohortMessage>) =>
		from !== COORDINATOR && message.kind === kind;

	test.each([
		["withhold", () => []],
		["alter", (one: Envelope<CohortMessage>) => [{ ...one, blob: one.blob && flipped(one.blob) }]],
	])("that all %s it cost one wait", (_, change) => {
		const { cohort, sent } = relayingCohort();
		cohort.simulation.intercept((one) => (isRelayed(one) ? change(one) : undefined));
		expectWholeSum(cohort, 4000);
		expect(sent(request).filter(({ to }) => to === COORDINATOR)).toHaveLength(PEERS.length - 1 - RELAYS);
		for (const index of ALL) expect(blamed(cohort, index).join()).not.toMatch(/(^|,)0 /);
	});

	test("answer the requests that overtook their own copy", () => {
		const { cohort, sent } = relayingCohort();
		cohort.simulation.intercept((one, nowMs) => {
			if (one.from !== COORDINATOR || one.message.kind !== source || one.blob === undefined) return undefined;
			cohort.simulation.at(nowMs + 500, () =>
				cohort.deliver(one.from, PEERS.indexOf(one.to), one.message, one.blob),
			);
			return [];
		});
		expectWholeSum(cohort, 2000);
		expect(sent(request).filter(({ to }) => to === COORDINATOR)).toEqual([]);
	});

	test("that are not members are not asked", () => {
		const { cohort, sent } = relayingCohort();
		const stranger = keysForTests(1, 99)[0]?.peer as PeerId;
		corrupt(cohort, 0, source, (message) =>
			message.relay ? { message: { ...message, relay: stranger } } : {},
		);
		expectWholeSum(cohort, 2000);
		expect(new Set(sent(request).map(({ to }) => to))).toEqual(new Set([COORDINATOR]));
	});
});

// Spec: AGG-7
test("a member that lacks the masked sum neither accepts the proposal nor votes", () => {
	const { cohort, sent } = relayingCohort();
	cohort.simulation.intercept(({ message }) => (message.kind === "sum" ? [] : undefined));
	cohort.simulation.run({ untilMs: 10_000 });
	expect(sent("judged")).toHaveLength(RELAYS);
	expect(PEERS.filter((peer) => cohort.sums.get(peer)?.written.held.has(0))).toHaveLength(RELAYS + 1);
	expect(sent("reveal")).toEqual([]);
});

test("only the deciding leader can send a member to a relay, and only once", () => {
	const { cohort, sent } = relayingCohort();
	cohort.simulation.intercept(({ message }) => (message.kind === "opening" ? [] : undefined));
	cohort.simulation.run({ untilMs: 1500 });
	const proposalHash = cohort.sums.get(COORDINATOR)?.value?.sum?.proposalHash as Uint8Array;
	const point = (from: number, relay: number) =>
		cohort.deliver(cohort.peer(from), 6, {
			kind: "opening",
			proposalHash,
			relay: cohort.peer(relay),
			iteration: 0,
		});
	point(3, 4);
	point(0, 5);
	point(0, 7);
	cohort.simulation.run({ untilMs: 2000 });
	expect(sent("outcomeRequest").map(({ to }) => to)).toEqual([PEERS[5]]);
});

test.each([...LAST_WORDS, "directShare", "sumRequest", "sum", "opening"] as const)(
	"sums exactly on lossy links, without two members that die instead of sending %s",
	{ tags: "slow" },
	(kind) => {
		const { cohort } = relayingCohort({
			lossProbability: 0.03,
			cohort: { ...RING, holders: 6 },
			configure: (config) => config,
		});
		// The first two, because only some members send the last three kinds.
		const drops = new Map<number, CohortMessage["kind"]>();
		cohort.simulation.intercept(({ from, message }) => {
			if (from !== COORDINATOR && message.kind === kind && drops.size < 2)
				drops.set(PEERS.indexOf(from), kind);
			return undefined;
		});
		dropAt(cohort, drops, false);
		const alive = () => ALL.filter((index) => !drops.has(index));
		cohort.simulation.run({
			untilMs: 120_000,
			until: () => alive().every((index) => cohort.released(index)),
		});
		expect(drops.size).toBe(2);
		expectAgreement(cohort, alive());
	},
);

// Spec: AGG-16
test.each(["sum", "opening"] as const)(
	"a relay that disconnects before it sends the %s costs no wait",
	(kind) => {
		const { cohort } = relayingCohort();
		let relay: number | undefined;
		cohort.simulation.intercept(({ from, message }, nowMs) => {
			if (from === COORDINATOR || message.kind !== kind) return undefined;
			if (relay === undefined) {
				const index = PEERS.indexOf(from);
				relay = index;
				cohort.simulation.at(nowMs + 100, () => cohort.crash(index));
			}
			return from === PEERS[relay] ? [] : undefined;
		});
		cohort.simulation.run({ untilMs: 1500 });
		const others = ALL.filter((index) => index !== relay);
		expect(others).toHaveLength(PEERS.length - 1);
		expect(expectAgreement(cohort, others)).toEqual(PEERS);
	},
);

// Spec: AGG-15, AGG-16
test("members that reach only the coordinator get the sum", () => {
	const { cohort } = relayingCohort();
	cohort.simulation.intercept(({ from, to }) =>
		from === COORDINATOR || to === COORDINATOR ? undefined : [],
	);
	expectWholeSum(cohort, 6000);
	expect(blames(cohort)).toEqual([]);
});

// Spec: AGG-7
test("a member that got the masked sum from a relay still holds it after a restart", () => {
	const { cohort, sent } = relayingCohort();
	let isWithheld = true;
	cohort.simulation.intercept(({ message }) => (isWithheld && message.kind === "opening" ? [] : undefined));
	cohort.simulation.run({ untilMs: 1000 });
	const index = PEERS.indexOf(sent("sum")[0]?.to as PeerId);
	cohort.crash(index);
	cohort.restart(index);
	isWithheld = false;
	expectWholeSum(cohort, PHASE_MS);
	expect(sent("sumRequest").filter(({ from }) => from === PEERS[index])).toHaveLength(1);
});

// A node skips a payload only while the same message is still carrying it.
test.each([
	["sum", ["propose", "sum"]],
	["opening", ["opening"]],
])(
	"the coordinator repeats the %s in the same message that answered the member's request",
	(kind, carriers) => {
		const { cohort, traffic } = relayingCohort();
		const hasPointer = ({ message }: Envelope<CohortMessage>) =>
			carriers.includes(message.kind) && "relay" in message;
		const isCopy = (one: Envelope<CohortMessage>) =>
			carriers.includes(one.message.kind) && one.blob !== undefined;
		const served = () => traffic.find(hasPointer)?.to;
		cohort.simulation.intercept((one) => (one.to === served() && isCopy(one) ? [] : undefined));
		cohort.simulation.run({ untilMs: PHASE_MS / 3 });
		const copies = traffic.filter((one) => one.from === COORDINATOR && one.to === served() && isCopy(one));
		expect(copies.length).toBeGreaterThan(1);
		expect(new Set(copies.map(({ message }) => message.kind))).toEqual(new Set([kind]));
		for (const { message, blob } of copies) {
			expect(message).toEqual(copies[0]?.message);
			expect(blob).toBe(copies[0]?.blob);
		}
	},
);

// Spec: AGG-16
test("a retransmission brings the masked sum to a member whose requests are lost", () => {
	const { cohort } = relayingCohort();
	cohort.simulation.intercept(({ message }) => (message.kind === "sumRequest" ? [] : undefined));
	expectWholeSum(cohort, PHASE_MS / 3);
});
