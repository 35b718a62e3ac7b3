/** The sweep against a small protocol that is sound, and against one flaw of it for each invariant. */
import { describe, expect, test } from "vitest";
import { z } from "zod";
import { decodeCanonical, encodeCanonical, equalBytes } from "../../crypto/encoding/cbor.ts";
import type { Encodable } from "../../crypto/encoding/cborWriter.ts";
import { sha256 } from "../../crypto/primitives/hash.ts";
import { type PeerId, type SigningKey, verifySignature } from "../../crypto/primitives/identity.ts";
import type { Effects, Machine } from "../../protocols/contract.ts";
import { bytesUpTo, decodeMessageOf, hashBytes, peerId, signatureBytes } from "../../protocols/wire.ts";
import { MachineSimulation } from "../../testnet/simulate/machines.ts";
import { keysForTests } from "../protocols/aggregation/cohortSimulation.ts";
import { formatCase } from "./harness/deviation.ts";
import { describeFinding, playCase, sweep } from "./harness/sweep.ts";
import type { Run, Scenario, Target } from "./harness/target.ts";

const KEYS = keysForTests(3);
const MEMBERS = KEYS.map(({ peer }) => peer);
const DEALER = MEMBERS[0] as PeerId;
const DEADLINE_MS = 1000;
const NAME = "a name that is long enough to be decoded";
const NUMBER = 7;

const offerSchema = z.strictObject({
	kind: z.literal("offer"),
	by: peerId,
	/** Differs after each restart. */
	life: z.int().min(0).max(100),
	/** Canonical CBOR of a name and a number, and so is the blob. */
	terms: bytesUpTo(100),
	blobHash: hashBytes,
	note: z.string().max(10).optional(),
	signature: signatureBytes,
});
const schema = z.discriminatedUnion("kind", [
	offerSchema,
	z.strictObject({ kind: z.literal("share"), life: z.int() }),
]);
type Message = z.infer<typeof schema>;
type Offer = z.infer<typeof offerSchema>;
type Step = Effects<Message, never, number | "failed" | "refund">;

const TERMS = encodeCanonical({ name: NAME, number: NUMBER });
const sign = (unsigned: Omit<Offer, "signature">, key: SigningKey) =>
	key.sign(encodeCanonical(unsigned as Encodable));

function numberIn(bytes: Uint8Array = new Uint8Array()): unknown {
	try {
		return (decodeCanonical(bytes, 100) as { number?: unknown }).number;
	} catch {
		return undefined;
	}
}

type Flaw =
	| "trusts-terms"
	| "trusts-blob"
	| "needs-note"
	| "waits"
	| "blames-author"
	| "opens-again"
	| "refunds-late"
	| "takes-any-key";

/** The dealer offers a known number, and each other member answers the first sound offer with a share of its data. */
function dealer(life: number): Machine<Message, never, never, never> {
	const unsigned = {
		kind: "offer",
		by: DEALER,
		life,
		terms: TERMS,
		blobHash: sha256(TERMS),
		note: "note",
	} as const;
	const message = { ...unsigned, signature: sign(unsigned, KEYS[0] as SigningKey) };
	const start = () => ({ send: MEMBERS.slice(1).map((to) => ({ to, message, blob: TERMS })) });
	return { start, receive: () => ({}), expired: () => ({}), completed: () => ({}) };
}

function member(
	flaw: Flaw | undefined,
	lives: string[],
): Machine<Message, never, never, number | "failed" | "refund"> {
	let isOver = false;
	return {
		start: () => (flaw === "waits" ? {} : { setTimer: [{ id: "deadline", afterMs: DEADLINE_MS }] }),
		expired: (): Step => {
			const output: Step["output"] = isOver ? [] : ["failed", "refund"];
			isOver = flaw !== "refunds-late";
			return { output };
		},
		completed: () => ({}),
		receive(from, message, _, blob): Step {
			if (message.kind !== "offer") return {};
			const { signature, ...unsigned } = message;
			if (!verifySignature(from, encodeCanonical(unsigned as Encodable), signature)) return {};
			if (flaw === "needs-note" && message.note === undefined) throw new Error("no note");
			const fault = {
				peer: flaw === "blames-author" ? message.by : from,
				code: "toy.bad_offer",
				message: "",
				proof: false,
			};
			if (message.by !== from || !equalBytes(sha256(blob ?? new Uint8Array()), message.blobHash))
				return { faults: [fault] };
			const number = numberIn(flaw === "trusts-blob" ? blob : message.terms);
			if (typeof number !== "number" || (number !== NUMBER && !flaw?.startsWith("trusts")))
				return { faults: [fault] };
			if (!isOver || flaw === "takes-any-key")
				lives.push(`key ${flaw === "takes-any-key" ? message.life : 0}`);
			if (isOver && flaw !== "opens-again") return {};
			isOver = true;
			return { send: [{ to: from, message: { kind: "share", life: message.life } }], output: [number] };
		},
	};
}

function start(flaw: Flaw | undefined): Run<Message> {
	const simulation = new MachineSimulation<Message, never, never, number | "failed" | "refund">({
		seed: 1,
		encode: (message) => encodeCanonical(message as Encodable),
		decode: (bytes) => decodeMessageOf("toy", schema, bytes, 1000),
		runTask: (task) => task,
	});
	const publicKeys = MEMBERS.map((): string[] => []);
	let lives = 0;
	for (const [index, peer] of MEMBERS.entries())
		simulation.add(peer, index === 0 ? dealer(0) : member(flaw, publicKeys[index] as string[]));
	return {
		simulation,
		members: MEMBERS,
		keys: KEYS,
		signers: [sign],
		restart() {
			simulation.crash(DEALER);
			simulation.add(DEALER, dealer(++lives));
		},
		run: () => simulation.run({ untilMs: 10 * DEADLINE_MS }),
		outcome(index) {
			const [first] = simulation.outputs(MEMBERS[index] as PeerId);
			if (typeof first === "number")
				return { state: "done", results: { number: first }, publicKeys: publicKeys[index] };
			return { state: first === undefined ? "running" : "failed", results: {} };
		},
		isTrue: (_, number: number) => number === NUMBER,
		opened: (traffic) =>
			traffic.flatMap(({ from, message }) =>
				message.kind === "share" ? [{ what: "share", of: from, value: String(message.life) }] : [],
			),
		refunded: () => MEMBERS.filter((peer) => simulation.outputs(peer).includes("refund")),
	};
}

function toy(flaw?: Flaw, change: Partial<Scenario<Message>> = {}): Target<Message> {
	return {
		machines: [],
		schemas: [schema],
		unsent: { share: "Only the dealer cheats." },
		disclosure: { share: 1 },
		deadlineMs: DEADLINE_MS,
		sampledRuns: 0,
		scenarios: [{ name: "toy", coalitions: [[0]], guarantees: "end", start: () => start(flaw), ...change }],
	};
}

const brokenIn = (target: Target<Message>, name: string) => [
	...new Set(playCase(target, `toy/0/${name}`).violations.map(({ invariant }) => invariant)),
];

const sound = sweep(toy(), { pairs: 50 });
const planned = sound.cases.map(formatCase);

test("a sound protocol has no finding, and every single deviation acts", () => {
	expect(sound).toMatchObject({ findings: [], gaps: [], runs: 1 + planned.length + 50 });
	expect(sweep(toy(), { match: /:all:/ }).idleRuns).toBe(0);
});

test.each([
	["trusts-terms", "offer:0:all:next:terms.cbor.number", ["truth"]],
	["trusts-terms", "offer:0:one:zero:terms.cbor.number", ["truth", "agreement"]],
	["trusts-blob", "offer:0:all:largest:@blob.cbor.number", ["truth"]],
	["needs-note", "offer:0:most:omit:note", ["throws"]],
	["waits", "offer:0:one:silent", ["termination"]],
	["blames-author", "offer:0:all:other:by", ["blame"]],
	["opens-again", "offer:0:all:restart-blank", ["disclosure"]],
	["opens-again", "offer:0:twice:largest:life", ["disclosure"]],
	["refunds-late", "offer:0:all:too-late", ["refund"]],
	["takes-any-key", "offer:0:all:restart", ["key"]],
] as const)("a member that %s is caught by %s", (flaw, name, invariants) => {
	expect(planned).toContain(`toy/0/${name}`);
	expect(brokenIn(toy(flaw), name)).toEqual(invariants);
	expect(playCase(toy(flaw), "toy/0").violations).toEqual([]);
});

test("a guaranteed result survives an answer just before the deadline, and is missed just after it", () => {
	const live = toy(undefined, { guarantees: "result" });
	expect(brokenIn(live, "offer:0:all:late")).toEqual([]);
	expect(brokenIn(live, "offer:0:all:too-late")).toEqual(["liveness"]);
});

test("a target's own invariants and the members that it excludes are judged too", () => {
	const own = toy(undefined, { start: () => ({ ...start(undefined), violations: () => ["wrong"] }) });
	expect(brokenIn(own, "offer:0:all:repeat")).toEqual(["protocol"]);
	const outcome = () => ({ state: "done", results: {}, blamed: MEMBERS }) as const;
	expect(
		brokenIn(toy(undefined, { start: () => ({ ...start(undefined), outcome }) }), "offer:0:all:repeat"),
	).toEqual(["blame"]);
});

test("an opening that the disclosure statement does not name is a finding", () => {
	expect(brokenIn({ ...toy(), disclosure: {} }, "offer:0:all:repeat")).toEqual(["disclosure"]);
});

test("changes that the decoder refuses are not planned", () => {
	expect(planned).toContain("toy/0/offer:0:all:shorter:terms");
	for (const refused of ["shorter:blobHash", "omit:life", "previous:life"])
		expect(planned).not.toContain(`toy/0/offer:0:all:${refused}`);
});

test("a finding prints the command that reproduces it", () => {
	const [finding] = sweep(toy("needs-note"), { match: /omit/ }).findings;
	const name = describeFinding("toy", finding!).match(
		/npm run bench -- adversary --targets toy --case ([\w/:.@-]+)$/,
	)?.[1];
	expect(playCase(toy("needs-note"), name as string).violations).toEqual(finding?.violations);
});

test("shards run every case once, and a seed fixes the sample", () => {
	const failing = toy(undefined, { start: () => ({ ...start(undefined), violations: () => ["wrong"] }) });
	const ran = (options: Parameters<typeof sweep>[1]) =>
		sweep(failing, options)
			.findings.slice(1)
			.map((finding) => finding.case);
	const match = /:all:/;
	const shards = [1, 2].flatMap((index) => ran({ match, shard: { index, count: 2 } }));
	expect(shards.sort()).toEqual(planned.filter((name) => match.test(name)).sort());
	expect(ran({ sample: 5, seed: 1 })).toEqual(ran({ sample: 5, seed: 1 }));
	expect(ran({ sample: 5, seed: 1 })).not.toEqual(ran({ sample: 5, seed: 2 }));
	expect(ran({ isOutOfTime: () => true })).toEqual([]);
});

describe("a target fails", () => {
	const gapsOf = (target: Target<Message>) => sweep(target, { sample: 0 }).gaps;
	const changed = (change: Partial<Run<Message>>) =>
		toy(undefined, { start: () => ({ ...start(undefined), ...change }) });

	test.each([
		["a message that no cheater sends", { ...toy(), unsent: {} }, "No cheater sends share"],
		[
			"a signature that it cannot make again",
			changed({ signers: [] }),
			"No signer reproduces offer.signature",
		],
		["no result to check", changed({ outcome: () => ({ state: "done", results: {} }) }), "No scenario gives"],
		["a disclosure statement and no opening", changed({ opened: () => [] }), "No scenario opens"],
	])("with %s", (_, target, gap) => {
		expect(gapsOf(target)).toEqual([expect.stringContaining(gap)]);
	});
});
