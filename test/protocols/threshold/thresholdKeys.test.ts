import { describe, expect, test } from "vitest";
import { decodeCanonical } from "#crypto/encoding/cbor.ts";
import type { SigningKey } from "#crypto/primitives/identity.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { addScalars, scalarOf } from "#crypto/primitives/ristretto255.ts";
import { deal } from "#crypto/threshold/dealing.ts";
import { publicKey, type SecretValues } from "#crypto/threshold/keyset.ts";
import { dealingHash, signDealing, signValues } from "#protocols/threshold/dealing.ts";
import {
	decodeKeyMessage,
	decodeKeyWriteAhead,
	encodeKeyMessage,
	type KeyMessage,
} from "#protocols/threshold/index.ts";
import { convictionOf, type Proof, proofSchema } from "#protocols/threshold/proofs.ts";
import { seededRandomForTests as seededRandom } from "#testnet/simulate/seededRandom.ts";
import { KeySimulation, withKey } from "./keySimulation.ts";

type DealingMessage = Extract<KeyMessage, { kind: "dealing" }>;

const amended = (thresholdKey: object) => (federation: KeySimulation) =>
	federation.change({
		by: 0,
		change: { kind: "rules", rules: { ...federation.chain.head.rules, thresholdKey } },
	});

describe("a federation's key", () => {
	for (const members of [2, 3, 5, 10])
		test(`is made once ${members} members are there`, { tags: "slow" }, () => {
			const federation = new KeySimulation({ members, rules: { minimumCohort: 2 } });
			federation.run();
			expect(federation.common).toMatchObject({ epoch: 1, charterVersion: federation.chain.head.version });
		});

	test("is not made by fewer members than the smallest cohort", () => {
		const federation = new KeySimulation({ members: 3, joined: 2 });
		expect(() => federation.run(1, 20_000)).toThrow(/no common key/);
		federation.join(2);
		federation.run();
		expect(federation.common.holders).toHaveLength(3);
	});

	test("is made although messages are lost", () => {
		const federation = new KeySimulation({ lossProbability: 0.3, seed: 5 });
		federation.run();
		expect(federation.common.threshold).toBe(3);
	});

	test("is known to be whole at once after a restart, although the others' greetings came too early", () => {
		const federation = withKey();
		federation.wait(60_000);
		const restarted = federation.peer(0);
		const greeted = new Set<string>();
		federation.simulation.intercept(({ from, to }) => {
			if (to !== restarted || greeted.has(from)) return undefined;
			greeted.add(from);
			return [];
		});

		federation.restart(0);
		federation.wait(1000);
		expect(federation.machine(0).view.ready).toHaveLength(5);
	});

	test("stays the same when all shares are renewed, by hand or in time", { tags: "slow" }, () => {
		const federation = new KeySimulation({ rules: { thresholdKey: { refreshDays: 1 } } });
		federation.run();
		const before = publicKey(federation.common, "signing");
		const share = federation.key(0)?.share?.values.signing;
		federation.refresh(2);
		federation.run(2);
		expect(publicKey(federation.common, "signing")).toEqual(before);
		expect(federation.key(0)?.share?.values.signing).not.toEqual(share);
		federation.passedMs += 86_400_000;
		federation.run(3);
		expect(publicKey(federation.common, "signing")).toEqual(before);
	});

	test("is not renewed more than a dozen times an hour because one member asks", { tags: "slow" }, () => {
		const federation = new KeySimulation({ members: 3 });
		federation.run();
		for (let epoch = 2; epoch <= 12; epoch++) {
			federation.refresh(0);
			federation.run(epoch);
		}
		federation.refresh(0);
		expect(() => federation.run(13, 60_000)).toThrow(/no common key/);
		federation.passedMs += 3_600_000;
		federation.run(13);
	});
});

describe("when the charter changes, the key is passed on", () => {
	test("to members that join, and without those that leave", { tags: "slow" }, () => {
		const federation = new KeySimulation({ members: 6, joined: 4 });
		federation.run();
		const before = publicKey(federation.common, "signing");
		federation.join(4);
		federation.run(2);
		federation.join(5);
		federation.run(3);
		expect(federation.common.holders).toHaveLength(6);
		federation.leave(1);
		federation.run(4);
		expect(federation.common.holders).not.toContain(federation.peer(1));
		expect(publicKey(federation.common, "signing")).toEqual(before);
	});

	test("although a member leaves while it is being passed on", { tags: "slow" }, () => {
		const federation = new KeySimulation({ members: 7, joined: 6 });
		federation.run();
		const before = publicKey(federation.common, "signing");
		federation.join(6);
		// In the middle of the dealings, and when votes are on their way.
		for (const [leaver, afterMs] of [
			[2, 3010],
			[0, 300],
		] as const) {
			federation.simulation.run({ untilMs: federation.simulation.nowMs + afterMs });
			federation.leave(leaver);
		}
		federation.run(2);
		federation.simulation.run({ untilMs: federation.simulation.nowMs + 60_000 });
		expect(federation.common.holders).toHaveLength(5);
		expect(publicKey(federation.common, "signing")).toEqual(before);
	});

	test("with another threshold, within its limits", { tags: "slow" }, () => {
		const federation = new KeySimulation({ members: 5 });
		federation.run();
		const before = publicKey(federation.common, "signing");
		// With f = 1 of 5 the threshold lies between 2 and 4.
		for (const [epoch, wanted, found] of [
			[2, 4, 4],
			[3, 2, 2],
			[4, 5, 4],
		] as const) {
			amended({ threshold: wanted })(federation);
			federation.run(epoch);
			expect(federation.common.threshold).toBe(found);
		}
		expect(publicKey(federation.common, "signing")).toEqual(before);
	});

	test("but another one is made when the charter asks for it, or too few holders are left", () => {
		const federation = new KeySimulation({ members: 8, joined: 4, rules: { assumedCorruptFraction: 0 } });
		federation.run();
		const first = publicKey(federation.common, "signing");
		amended({ generation: 2 })(federation);
		federation.run(2);
		const second = publicKey(federation.common, "signing");
		expect(second).not.toEqual(first);
		// Three of four could use it: two left are too few, with four new members that never had a share.
		for (const index of [0, 1]) federation.leave(index);
		for (const index of [4, 5, 6, 7]) federation.join(index);
		federation.run(3);
		expect(publicKey(federation.common, "signing")).not.toEqual(second);
	});
});

describe("a silent member", () => {
	test("is done without, whichever it is", { tags: "slow" }, () => {
		for (const silent of [0, 1, 2, 3, 4]) {
			const federation = new KeySimulation({ seed: 3 });
			federation.crash(silent);
			federation.run();
			federation.add(silent);
			// It gets its share from the others.
			federation.run();
			expect(federation.common.epoch).toBe(1);
		}
	});

	for (const kind of ["dealing", "status", "decision"] as const)
		test(`that sends no ${kind} holds nobody up`, { tags: "slow" }, () => {
			for (const silent of [0, 3]) {
				const federation = new KeySimulation();
				federation.simulation.intercept(({ from, message }) =>
					from === federation.peer(silent) && message.kind === kind ? [] : undefined,
				);
				federation.run();
				federation.common;
			}
		});

	test("that deals to some alone holds nobody up", () => {
		const federation = new KeySimulation({ members: 7 });
		federation.simulation.intercept(({ from, to, message }) => {
			// Each of two leaves out another one.
			const leftOut = [federation.peer(2), federation.peer(3)][
				[0, 1].findIndex((i) => federation.peer(i) === from)
			];
			return message.kind === "dealing" && to === leftOut ? [] : undefined;
		});
		federation.run();
		expect(federation.common.epoch).toBe(1);
	});
});

describe("a corrupt dealer", () => {
	/** Changes what one member deals to another. */
	function tamper(
		federation: KeySimulation,
		dealer: number,
		victim: number,
		change: (message: DealingMessage, key: SigningKey) => DealingMessage,
	): void {
		federation.simulation.intercept((envelope) => {
			const { from, to, message } = envelope;
			const isIts = from === federation.peer(dealer) && to === federation.peer(victim);
			if (!isIts || message.kind !== "dealing" || message.values === undefined) return undefined;
			return [{ ...envelope, message: change(message, federation.keys[dealer] as SigningKey) }];
		});
	}

	function expectConviction(federation: KeySimulation, dealer: number, what: RegExp): void {
		federation.run();
		expect(federation.common.epoch).toBe(1);
		for (const index of federation.running.filter((index) => index !== dealer))
			expect(federation.convicted(index)).toEqual([[dealer, expect.stringMatching(what)]]);
		const [fault, another] = federation.simulation.faults(federation.peer(dealer === 0 ? 1 : 0));
		expect(another).toBeUndefined();
		expect(fault).toMatchObject({ peer: federation.peer(dealer), proof: true });
		// Anybody can check it who knows the federation's id, and no other federation is concerned.
		const proof = decodeProof(fault?.evidence?.[0] as Uint8Array);
		const judged = (federationId: string) => convictionOf(federationId, proof, () => undefined)?.peer;
		expect(judged(federation.chain.federationId)).toBe(federation.peer(dealer));
		expect(judged("ab".repeat(32))).toBeUndefined();
	}

	test("is convicted of a wrong share by its own signature, and the key is made without it", () => {
		const federation = new KeySimulation();
		tamper(federation, 1, 3, (message, key) => {
			const dealt = message.values as NonNullable<DealingMessage["values"]>;
			const values: SecretValues = { ...dealt.values, beacon: addScalars(dealt.values.beacon, scalarOf(1)) };
			return { ...message, values: signValues(key, dealt.dealing, dealt.index, values) };
		});
		expectConviction(federation, 1, /do not belong/);
	});

	test("is convicted of two dealings", () => {
		const federation = new KeySimulation();
		tamper(federation, 4, 2, ({ dealing, values }, key) => {
			const { plan } = dealing;
			const other = deal({
				seed: randomBytes(32),
				context: new Uint8Array(1),
				threshold: plan.threshold,
				holders: 5,
			});
			const signed = signDealing(key, federation.chain.federationId, plan, other);
			const hash = dealingHash(federation.chain.federationId, signed);
			const index = values?.index as number;
			return {
				...message(signed),
				values: signValues(key, hash, index, other.values[index - 1] as SecretValues),
			};
		});
		expectConviction(federation, 4, /two different keys/);
	});

	test("is convicted when it passes on something else than its share", () => {
		const federation = new KeySimulation();
		federation.run();
		const before = publicKey(federation.common, "signing");
		for (const victim of [0, 1, 3, 4])
			tamper(federation, 2, victim, ({ dealing, values }, key) => {
				const { plan } = dealing;
				const other = deal({
					seed: new Uint8Array(32),
					context: new Uint8Array(1),
					threshold: plan.threshold,
					holders: 5,
				});
				const signed = signDealing(key, federation.chain.federationId, plan, other);
				const hash = dealingHash(federation.chain.federationId, signed);
				const index = values?.index as number;
				return {
					...message(signed),
					values: signValues(key, hash, index, other.values[index - 1] as SecretValues),
				};
			});
		federation.refresh(0);
		federation.run(2);
		expect(publicKey(federation.common, "signing")).toEqual(before);
		expect(federation.convicted(0)).toEqual([[2, expect.stringMatching(/own share/)]]);
	});

	const message = (dealing: DealingMessage["dealing"]): DealingMessage => ({ kind: "dealing", dealing });
});

describe("a member that sends garbage", () => {
	/** The message with some of its bytes, numbers and lists others, in the same shape. */
	function garbled(value: unknown, random: () => number): unknown {
		if (value instanceof Uint8Array)
			return random() < 0.3 ? value.map((byte) => (random() < 0.1 ? random() * 256 : byte)) : value;
		if (typeof value === "number")
			return random() < 0.2 ? Math.max(1, Math.floor(value + 3 * random() - 1)) : value;
		if (Array.isArray(value)) {
			const inner = value.map((one) => garbled(one, random));
			return random() < 0.1 ? inner.slice(1) : random() < 0.1 ? inner.toReversed() : inner;
		}
		if (typeof value !== "object" || value === null) return value;
		return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, garbled(one, random)]));
	}

	test("keeps nobody from making, renewing and repairing the key, and convicts only itself", {
		tags: "slow",
	}, () => {
		const random = seededRandom(7);
		const federation = new KeySimulation({ members: 6 });
		const corrupt = federation.peer(2);
		federation.simulation.intercept((envelope) => {
			if (envelope.from !== corrupt) return undefined;
			// What cannot be read is dropped by the node, and costs its sender the link.
			const message = garbled(envelope.message, random) as KeyMessage;
			const isReadable = () => {
				try {
					return decodeKeyMessage(encodeKeyMessage(message)) !== undefined;
				} catch {
					return false;
				}
			};
			return [envelope, ...(isReadable() ? [{ ...envelope, message }] : [])];
		});
		federation.run();
		for (const epoch of [2, 3]) {
			federation.refresh(0);
			federation.run(epoch);
		}
		federation.loseShare(5);
		federation.approve(5);
		federation.run(3, 600_000);
		expect(federation.common.epoch).toBe(3);
		const blamed = federation.running
			.filter((index) => index !== 2)
			.flatMap((index) => federation.simulation.faults(federation.peer(index)));
		expect(new Set(blamed.map(({ peer }) => peer))).toEqual(new Set([corrupt]));
	});
});

describe("a crash", () => {
	/** Restarts a member when it has written so many records, with these alone. */
	function interrupted(seed: number, member: number, records: number, epoch: number): KeySimulation {
		const federation = new KeySimulation({ seed });
		if (epoch === 2) {
			federation.run();
			federation.refresh(1);
		}
		const { simulation } = federation;
		const before = simulation.durable(federation.peer(member)).length;
		simulation.run({
			untilMs: simulation.nowMs + 60_000,
			until: () => simulation.durable(federation.peer(member)).length >= before + records,
		});
		federation.restart(member, before + records);
		// After a requested refresh, a member that lost its values needs approval.
		federation.wait(5000);
		federation.approve(member);
		federation.run(epoch);
		return federation;
	}

	for (const epoch of [1, 2])
		test(`at any write leaves a member able to go on, in epoch ${epoch}`, { tags: "slow" }, () => {
			const whole = new KeySimulation({ seed: 2 });
			whole.run(1);
			// Permits come last, and change nothing for the member itself.
			const writes =
				whole.simulation
					.durable(whole.peer(3))
					.findLastIndex((record) => decodeKeyWriteAhead(record).kind !== "permits") + 1;
			// A refresh takes one more epoch where the member that crashed lacks the dealing of the one that asked.
			for (let records = 1; records <= writes; records++)
				expect(interrupted(2, 3, records, epoch).common.epoch).toBeOneOf(epoch === 1 ? [1] : [2, 3]);
		});

	test("of everybody in the middle of a decision loses nothing", () => {
		const federation = new KeySimulation();
		const { simulation } = federation;
		const hasVoted = (index: number) =>
			simulation
				.durable(federation.peer(index))
				.some((record) => decodeKeyWriteAhead(record).kind === "decision");
		simulation.run({ untilMs: 60_000, until: () => federation.running.every(hasVoted) });
		for (const index of federation.running) federation.crash(index);
		for (const index of federation.keys.keys()) federation.restart(index);
		federation.run();
		expect(federation.common.epoch).toBe(1);
	});
});

describe("a lost share", () => {
	test("comes back although a helper keeps its pieces to itself", { tags: "slow" }, () => {
		const federation = new KeySimulation({ members: 7, rules: { thresholdKey: { threshold: 5 } } });
		federation.run();
		federation.simulation.intercept(({ from, message }) =>
			from === federation.peer(1) && message.kind === "piece" ? [] : undefined,
		);
		federation.loseShare(6);
		federation.approve(6);
		federation.run(1, 600_000);
		expect(federation.common.epoch).toBe(1);
	});

	test("in the middle of a dealing makes nobody look guilty", () => {
		const federation = new KeySimulation();
		const { simulation } = federation;
		const hasDealt = () =>
			simulation.durable(federation.peer(2)).some((record) => decodeKeyWriteAhead(record).kind === "dealt");
		simulation.run({ untilMs: 60_000, until: hasDealt });
		simulation.run({ untilMs: simulation.nowMs + 20 });
		federation.loseShare(2);
		federation.run();
		expect(federation.common.epoch).toBe(1);
		expect(federation.convicted(0)).toEqual([]);
	});

	test("comes back from the other holders", () => {
		const federation = new KeySimulation();
		federation.run();
		const share = federation.key(2)?.share;
		federation.loseShare(2);
		expect(federation.key(2)?.share).toBeUndefined();
		federation.approve(2);
		federation.run();
		expect(federation.key(2)?.share).toEqual(share);
	});

	test("comes back although a helper sends wrong pieces, which names it", { tags: "slow" }, () => {
		// Five of the six others have to help: at first never without one of the two.
		const federation = new KeySimulation({ members: 7, rules: { thresholdKey: { threshold: 5 } } });
		federation.run();
		const share = federation.key(6)?.share;
		federation.simulation.intercept((envelope) => {
			const { from, message } = envelope;
			if (from !== federation.peer(2)) return undefined;
			const one = scalarOf(1);
			if (message.kind === "piece")
				return [{ ...envelope, message: { ...message, piece: { ...message.piece, sealing: one } } }];
			if (message.kind === "pieces")
				return [{ ...envelope, message: { ...message, sum: { ...message.sum, sealing: one } } }];
			return undefined;
		});
		federation.loseShare(6);
		federation.approve(6);
		federation.run(1, 600_000);
		expect(federation.key(6)?.share).toEqual(share);
		const named = federation.running.flatMap((index) => federation.simulation.faults(federation.peer(index)));
		expect(new Set(named.map(({ peer }) => peer))).toEqual(new Set([federation.peer(2)]));
	});
});

/**
 * Parses a fault's evidence.
 * @throws Error if it is malformed
 */
function decodeProof(evidence: Uint8Array): Proof {
	return proofSchema.parse(decodeCanonical(evidence));
}
