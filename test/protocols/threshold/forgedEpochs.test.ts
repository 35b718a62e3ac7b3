import { describe, expect, test } from "vitest";
import type { SigningKey } from "#crypto/primitives/identity.ts";
import { deal } from "#crypto/threshold/dealing.ts";
import { publicKey, type SecretValues } from "#crypto/threshold/keyset.ts";
import { type Dealing, dealingHash, signDealing } from "#protocols/threshold/dealing.ts";
import {
	type CertifiedEpoch,
	type EpochRecord,
	type KnownEpoch,
	packCommitments,
	recordHash,
} from "#protocols/threshold/epoch.ts";
import type { CurrentKey } from "#protocols/threshold/index.ts";
import { type KeyPlan, planFor } from "#protocols/threshold/plan.ts";
import { cheatAsLeader, leaders, shifted, signedByAll } from "./forgery.ts";
import { KeySimulation, resultOf, withKey } from "./keySimulation.ts";

const codesAt = (federation: KeySimulation, index: number) =>
	federation.simulation.faults(federation.peer(index)).map(({ peer, code }) => [peer, code]);

describe("a leader with t - 2 accomplices, more than the charter assumes, gets no honest vote", () => {
	type Forgery = (record: EpochRecord, honestIndices: number[]) => EpochRecord;
	const otherKey: Forgery = (record, honest) => shifted(record, honest.slice(0, record.plan.threshold - 1));
	const otherShares: Forgery = (record, honest) =>
		shifted(record, [0, ...honest.slice(0, record.plan.threshold - 2)]);

	test.each<[string, "first key" | "renewal" | "resharing", number, Forgery]>([
		["commitments to another key that fit t - 1 honest shares", "first key", 3, otherKey],
		["commitments to another key that fit t - 1 honest shares", "renewal", 3, otherKey],
		["commitments to another key that fit t - 1 honest shares", "resharing", 4, otherKey],
		["other commitments to the same key", "renewal", 5, otherShares],
		["t - 1 dealers", "first key", 3, (record) => ({ ...record, dealings: record.dealings.slice(1) })],
		[
			"one dealer twice",
			"renewal",
			3,
			(record) => ({ ...record, dealings: record.dealings.with(1, record.dealings[0] as never) }),
		],
		["a new key", "renewal", 3, (record) => ({ ...record, plan: { ...record.plan, passesOn: false } })],
	])("for %s in a %s of %i members", { tags: "slow" }, (_, occasion, members, forge) => {
		const federation =
			occasion === "first key"
				? new KeySimulation({ members })
				: withKey(occasion === "renewal" ? { members } : { members, joined: members - 1 });
		const before = federation.key(0)?.keyset;
		if (occasion === "resharing") federation.join(members - 1);
		if (occasion === "renewal") federation.refresh(0);
		const epoch = (before?.epoch ?? 0) + 1;
		const order = leaders(federation, epoch);
		const cheaters = order.slice(0, members === 3 ? 1 : 2);
		const honest = order.slice(cheaters.length);
		const indices = honest.map(
			(index) => federation.chain.electorate.members.indexOf(federation.peer(index)) + 1,
		);
		const attack = cheatAsLeader(federation, epoch, cheaters, (record) => forge(record, indices));
		federation.run(epoch);

		expect(attack).toEqual({ hasProposed: true, voters: new Set() });
		expect(federation.common.threshold).toBe(cheaters.length + 1);
		if (before !== undefined)
			expect(publicKey(federation.common, "sealing")).toEqual(publicKey(before, "sealing"));
		for (const index of honest)
			expect(codesAt(federation, index)).toEqual([
				[federation.peer(cheaters[0] as number), "keys.bad_epoch"],
			]);
	});
});

describe("a member that catches up", () => {
	interface Made {
		readonly record: EpochRecord;
		readonly dealings: Dealing[];
	}

	/** An epoch of the dealings of members 1 and 2. */
	function made(
		federation: KeySimulation,
		plan: KeyPlan,
		secretsOf: (dealer: number) => SecretValues | undefined,
		change = (dealing: Dealing) => dealing,
		salt = 0,
	): Made {
		const { federationId } = federation.chain;
		const dealings = [1, 2]
			.map((dealer) => {
				const key = federation.keys[dealer] as SigningKey;
				const seed = new Uint8Array(32).fill(dealer + salt);
				const dealt = deal({ seed, context: seed, threshold: 2, holders: 3, secrets: secretsOf(dealer) });
				const dealing = change(signDealing(key, federationId, plan, dealt));
				return { ...dealing, signature: key.sign(dealingHash(federationId, dealing)) };
			})
			.sort((a, b) => (a.dealer < b.dealer ? -1 : 1));
		const previous = plan.passesOn ? federation.common : undefined;
		const result = resultOf({ federationId, dealings, previous, areChecked: true });
		if ("flaw" in result) throw new Error(result.flaw);
		const named = dealings.map((one) => ({ dealer: one.dealer, hash: dealingHash(federationId, one) }));
		return { dealings, record: { plan, dealings: named, commitments: packCommitments(result.commitments) } };
	}

	function prepared() {
		const federation = withKey({ members: 3 });
		const first = federation.machine(0).view.latest as KnownEpoch;
		const plan = planFor(federation.chain.head, first, true) as KeyPlan;
		const shareOf = (dealer: number) => federation.key(dealer)?.share?.values;
		const show = ({ record, dealings }: Made, previous: CertifiedEpoch = first.certified) => {
			const message = {
				kind: "epoch",
				certified: signedByAll(federation, record),
				previous,
				dealings,
			} as const;
			federation.simulation.inject({ from: federation.peer(1), to: federation.peer(0), message });
			federation.wait(100);
			const { latest, conflict } = federation.machine(0).view;
			return { epoch: latest?.keyset.epoch, reason: conflict?.reason };
		};
		const renewal = (change?: (dealing: Dealing) => Dealing) => made(federation, plan, shareOf, change);
		return { federation, plan, shareOf, show, renewal };
	}

	const refused = (reason: RegExp) => ({ epoch: 1, reason: expect.stringMatching(reason) });

	test("adopts a valid renewal, but not before it has all the dealings", () => {
		const { show, renewal } = prepared();
		const { record, dealings } = renewal();
		expect(show({ record, dealings: dealings.slice(0, 1) })).toEqual({ epoch: 1, reason: undefined });
		expect(show({ record, dealings: dealings.slice(1) })).toEqual({ epoch: 2, reason: undefined });
	});

	test.each([
		["another key", [1], /changes the public key/],
		["the same key", [0], /not those of its dealings/],
	])("refuses certified commitments to %s that are not the dealers'", (_, kept, reason) => {
		const { show, renewal } = prepared();
		const { record, dealings } = renewal();
		expect(show({ record: shifted(record, kept), dealings })).toEqual(refused(reason));
	});

	test("refuses a dealing that does not reshare its dealer's share", () => {
		const { federation, plan, shareOf, show, renewal } = prepared();
		const { record, dealings } = made(federation, plan, (dealer) => shareOf(3 - dealer));
		const { commitments } = renewal().record;
		expect(show({ record: { ...record, commitments }, dealings })).toEqual(refused(/own share/));
	});

	test("refuses a dealing without a proof of possession", () => {
		const { show, renewal } = prepared();
		expect(show(renewal(({ possession: _, ...dealing }) => dealing))).toEqual(refused(/proof of possession/));
	});

	test("blames the sender for a dealing that its dealer did not sign, and takes the right one later", () => {
		const { federation, show, renewal } = prepared();
		const { record, dealings } = renewal();
		const unsigned = dealings.map((dealing) => ({ ...dealing, signature: new Uint8Array(64) }));
		expect(show({ record, dealings: unsigned })).toEqual({ epoch: 1, reason: undefined });
		expect(codesAt(federation, 0)).toEqual([[federation.peer(1), "keys.bad_epoch"]]);
		expect(show({ record, dealings }).epoch).toBe(2);
	});

	test("refuses a new key that the charter does not call for", () => {
		const { federation, plan, show } = prepared();
		expect(show(made(federation, { ...plan, passesOn: false }, () => undefined))).toEqual(
			refused(/does not call for it/),
		);
	});

	test("refuses another key behind an epoch that it is not shown", () => {
		const { federation, plan, show } = prepared();
		// Epoch 2 claims that all holders' shares are those of a dealing that the forgers know.
		const known = deal({ seed: new Uint8Array(32), context: new Uint8Array(), threshold: 2, holders: 3 });
		const second = { plan, dealings: [], commitments: packCommitments(known.commitments) };
		const { holders } = federation.common;
		const third = made(
			federation,
			{ ...plan, epoch: 3, previous: recordHash(second) },
			(dealer) => known.values[holders.indexOf(federation.peer(dealer))],
		);
		expect(show(third, signedByAll(federation, second))).toEqual(refused(/changes the public key/));
	});

	test("refuses an epoch in the format of earlier releases, which needs no dealings", () => {
		const { show, renewal } = prepared();
		const { record } = renewal();
		const { format: _, ...plan } = record.plan;
		expect(show({ record: { ...record, plan }, dealings: [] })).toEqual(refused(/earlier release/));
	});

	test("reports two certified epochs with one number", () => {
		const { show, renewal } = prepared();
		const { record, dealings } = renewal();
		show({ record, dealings });
		const { federation, plan, shareOf } = prepared();
		const other = made(federation, plan, shareOf, (dealing) => dealing, 7);
		expect(show(other)).toEqual({ epoch: 2, reason: expect.stringMatching(/two different epochs/) });
	});

	test("follows several renewals and a new key that the charter ordered", () => {
		const federation = withKey({ members: 3 });
		const before = publicKey(federation.common, "signing");
		federation.crash(0);
		const rules = { ...federation.chain.head.rules, thresholdKey: { generation: 2 } };
		federation.change({ by: 1, change: { kind: "rules", rules } });
		federation.run(2);
		for (const epoch of [3, 4]) {
			federation.refresh(1);
			federation.run(epoch);
		}
		federation.restart(0);
		federation.approve(0);
		federation.run(4);
		expect(publicKey(federation.common, "signing")).not.toEqual(before);
	});
});

test("new members that are a quorum do not replace a key of which they have not heard", () => {
	const federation = withKey({ members: 6, joined: 3 });
	const before = publicKey(federation.common, "signing");
	// Member 0 denies that there is a key, and the two honest holders are cut off.
	federation.crash(0);
	const joiners = [3, 4, 5];
	for (const index of joiners) federation.join(index);
	federation.add(0, []);
	federation.simulation.partition([[0, ...joiners].map((index) => federation.peer(index))]);
	federation.wait(30_000);
	expect(joiners.map((index) => federation.key(index))).toEqual([undefined, undefined, undefined]);
	federation.restart(0);
	federation.simulation.heal();
	federation.run(2);
	expect(publicKey(federation.common, "signing")).toEqual(before);
});

test("a member that missed an ordered key does not make it again with new members", () => {
	const federation = withKey({ members: 6, joined: 3 });
	federation.crash(0);
	const rules = { ...federation.chain.head.rules, thresholdKey: { generation: 2 } };
	federation.change({ by: 1, change: { kind: "rules", rules } });
	federation.run(2);
	const ordered = publicKey(federation.common, "sealing");
	for (const index of [1, 2]) federation.crash(index);
	for (const index of [3, 4, 5]) federation.join(index);
	federation.restart(0);
	federation.wait(30_000);
	const waiting = federation.machine(0).view.making;
	for (const index of [1, 2]) federation.restart(index);
	federation.wait(30_000);
	expect(publicKey(federation.common, "sealing")).toEqual(ordered);
	expect(waiting).toMatchObject({ generation: 2, passesOn: false });
});

test("a first key that waits for the founders is shown as being made", () => {
	const federation = new KeySimulation({ members: 6, joined: 3 });
	for (const index of [3, 4, 5]) federation.join(index);
	for (const index of [1, 2]) federation.crash(index);
	federation.wait(10_000);
	expect(federation.machine(0).view).toMatchObject({ latest: undefined, making: { epoch: 1 } });
});

test("where two versions of the charter each decide on a first key, all take the later one", () => {
	const federation = new KeySimulation({ members: 4, joined: 3 });
	const { simulation } = federation;
	const [leader] = leaders(federation, 1) as [number];
	const { version } = federation.chain.head;
	let isHealed = false;
	// Only the leader learns of the first decision, and is then cut off.
	simulation.intercept(({ from, to, message }) => {
		const isCutOff =
			from === federation.peer(leader) && federation.key(leader)?.keyset.charterVersion === version;
		const isOthers =
			message.kind === "decision" &&
			message.charterVersion === version &&
			![from, to].includes(federation.peer(leader));
		return (isCutOff && !isHealed) || isOthers ? [] : undefined;
	});
	simulation.run({ untilMs: 60_000, until: () => federation.key(leader) !== undefined });
	const first = publicKey((federation.key(leader) as CurrentKey).keyset, "signing");
	federation.crash(leader);
	federation.join(3);
	federation.run();
	isHealed = true;
	federation.restart(leader);
	federation.wait(10_000);
	expect(publicKey(federation.common, "signing")).not.toEqual(first);
	expect(federation.key(leader)?.share).toBeDefined();
	expect(federation.machine(leader).view.conflict).toBeUndefined();
});
