import { describe, expect, it } from "vitest";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { type PeerId, type SigningKey, verification } from "#crypto/primitives/identity.ts";
import type { Fault } from "#protocols/contract.ts";
import {
	type Certificate,
	Decision,
	type DecisionMessage,
	type DecisionSink,
	decisionMessageSchema,
	type SignedStatement,
	type Statement,
	signStatement,
} from "#protocols/decision/index.ts";
import { certificateOf } from "#protocols/decision/statements.ts";
import { SLOT, simulatedKeys, valueNamed } from "#testnet/simulate/decisions/contest.ts";

function member(members: number, place: number) {
	const keys = simulatedKeys(members);
	const peers = keys.map(({ peer }) => peer);
	const faults: Fault[] = [];
	const sent: { to: readonly PeerId[]; message: DecisionMessage }[] = [];
	const out: DecisionSink = {
		persist: () => {},
		send: (to, message) => sent.push({ to, message }),
		fault: (fault) => faults.push(fault),
	};
	const decision = new Decision({
		self: keys[place] as SigningKey,
		slot: SLOT,
		electorate: { members: peers, corruption: Math.floor(members / 5) },
		leaderOf: (iteration) => peers[iteration % members] as PeerId,
		isAcceptable: () => true,
		offer: () => valueNamed("offer"),
	});
	const receive = (from: number, message: Partial<DecisionMessage>) => {
		const whole = { iteration: 0, asks: false, statements: [], certificates: [], ...message };
		const before = verification.computed;
		decision.receive(peers[from] as PeerId, whole, out);
		return { checked: verification.computed - before, bytes: encodeCanonical(whole as never).length };
	};
	return { keys, peers, faults, sent, out, decision, receive };
}

const vote = (iteration: number, value: string): Statement => ({
	kind: "vote",
	iteration,
	value: valueNamed(value),
});
const badly = (by: PeerId, statement: Statement): SignedStatement => ({
	by,
	statement,
	signature: new Uint8Array(64).fill(7),
});

describe("a message of 0.6 MB costs one signature check at most, and its sender is named:", () => {
	// Spec: CON-10
	it("statements that nobody signed", () => {
		const { peers, faults, receive } = member(1024, 3);
		const statements = Array.from({ length: 3000 }, (_, i) => badly(peers[i % 1024]!, vote(i % 16, `${i}`)));
		const { checked, bytes } = receive(5, { statements });
		expect(bytes).toBeGreaterThan(600_000);
		expect(checked).toBe(1);
		expect(faults).toMatchObject([{ peer: peers[5], code: "decision.bad_statement", proof: false }]);
	});

	// Spec: CON-8, CON-10
	it.each([
		{ signers: 615, checked: 1 },
		{ signers: 614, checked: 0 },
	])("certificates with $signers forged signatures of 1,024", ({ signers, checked }) => {
		const { peers, faults, receive } = member(1024, 3);
		const forged = (iteration: number): Certificate => {
			const signatures = new Map(peers.slice(0, signers).map((peer) => [peer, new Uint8Array(64).fill(7)]));
			return certificateOf(peers, { kind: "skip", iteration }, signatures);
		};
		const message = receive(5, { certificates: Array.from({ length: 16 }, (_, i) => forged(i)) });
		expect(message.bytes).toBeGreaterThan(600_000);
		expect(message.checked).toBe(checked);
		expect(faults).toMatchObject([{ peer: peers[5], code: "decision.bad_certificate", proof: false }]);
	});
});

// Spec: CON-10
it("a member that signs without end is remembered with four statements an iteration", () => {
	const { keys, peers, faults, decision, receive } = member(7, 3);
	const liar = keys[5]!;
	const statements = Array.from({ length: 400 }, (_, i) => i).flatMap((i): Statement[] => [
		vote(i % 100, `${i}`),
		{ kind: "final", iteration: i % 100, value: valueNamed(`${i}`) },
		{ kind: "skip", iteration: i % 100 },
	]);
	const { checked } = receive(5, {
		statements: statements.map((statement) => signStatement(liar, SLOT, statement)),
	});
	const remembered = [...decision.state.heard.values()].flatMap((tallies) => [...tallies.values()]);
	expect(remembered.length).toBeLessThanOrEqual(4 * 17);
	expect(checked).toBeLessThanOrEqual(4 * 17);
	// It has proven itself guilty, in a way that anybody can check.
	expect(faults.length).toBeGreaterThan(0);
	expect(faults.length).toBeLessThanOrEqual(2 * 17);
	for (const fault of faults)
		expect(fault).toMatchObject({ peer: peers[5], code: "decision.equivocation", proof: true });
});

it("what 1,024 members say fits in messages below 1 MiB", () => {
	const { keys, peers, sent, out, decision } = member(1024, 0);
	const say = (message: Partial<DecisionMessage>, from = 1) =>
		decision.receive(
			peers[from]!,
			{ iteration: 0, asks: false, statements: [], certificates: [], ...message },
			out,
		);
	decision.reconsider(out);
	// Votes and skips of nearly a quorum, all passed on to one member.
	for (const [place, key] of keys.slice(1, 600).entries()) {
		const statements = [vote(0, "offer"), { kind: "skip" as const, iteration: 0 }];
		say({ statements: statements.map((statement) => signStatement(key, SLOT, statement)) }, place + 1);
	}
	decision.repeat(out, [peers[9]!]);
	const passedOn = sent.filter(({ to }) => to.length === 1);
	expect(passedOn.flatMap(({ message }) => message.statements).length).toBeGreaterThan(1100);
	// The rest of the votes; then its certificate goes to all.
	for (const key of keys.slice(600, 640)) say({ statements: [signStatement(key, SLOT, vote(0, "offer"))] });
	expect(decision.iteration).toBe(1);
	for (const { message } of sent) {
		expect(decisionMessageSchema.safeParse(message).success).toBe(true);
		expect(encodeCanonical(message as never).length).toBeLessThan(1024 * 1024);
	}
	expect(sent.some(({ to, message }) => to.length === 1023 && message.certificates.length === 1)).toBe(true);
});

// Spec: CON-9
it("who is behind hears the way in as many messages as it takes, and asks once", () => {
	const { keys, peers, sent, decision, receive } = member(1024, 1000);
	const skip = (iteration: number): Certificate => {
		const statement: Statement = { kind: "skip", iteration };
		const signing = keys
			.slice(0, 615)
			.map((key) => [key.peer, signStatement(key, SLOT, statement).signature]);
		return certificateOf(peers, statement, new Map(signing as [PeerId, Uint8Array][]));
	};
	receive(5, { certificates: Array.from({ length: 5 }, (_, i) => skip(i)) });
	expect(decision.iteration).toBe(5);
	sent.length = 0;
	receive(7, { asks: true });
	expect(sent.length).toBeGreaterThan(1);
	const behind = member(1024, 7);
	for (const { message } of sent) behind.receive(1000, message);
	expect(behind.decision.iteration).toBe(5);
	expect(behind.sent.filter(({ message }) => message.asks)).toEqual([]);
});

it("sends the certificates of 200 skipped iterations in messages that a peer can read", () => {
	const { keys, peers, sent, receive } = member(2, 0);
	for (let iteration = 0; iteration < 200; iteration++) {
		const statement: Statement = { kind: "skip", iteration };
		const signatures = new Map(keys.map((key) => [key.peer, signStatement(key, SLOT, statement).signature]));
		receive(1, { certificates: [certificateOf(peers, statement, signatures)] });
	}
	sent.length = 0;

	receive(1, { asks: true });
	expect(sent.flatMap(({ message }) => decisionMessageSchema.parse(message).certificates)).toHaveLength(200);
});
