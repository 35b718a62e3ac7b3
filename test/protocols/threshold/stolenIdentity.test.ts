import { describe, expect, test } from "vitest";
import { toHex } from "#crypto/encoding/cbor.ts";
import type { SigningKey } from "#crypto/primitives/identity.ts";
import { areValuesOf, combineValues, deal } from "#crypto/threshold/dealing.ts";
import { GROUPS, type KeyShare, publicKey } from "#crypto/threshold/keyset.ts";
import { weightsAt } from "#crypto/threshold/polynomial.ts";
import { signDealing } from "#protocols/threshold/dealing.ts";
import type { KeyMessage } from "#protocols/threshold/index.ts";
import { type KeyPlan, planFor } from "#protocols/threshold/plan.ts";
import { APPROVAL_MS } from "#protocols/threshold/repairPermits.ts";
import { leaders } from "./forgery.ts";
import { type KeySimulation, withKey } from "./keySimulation.ts";

const MONTH_MS = 30 * 86_400_000;

/** Collects the messages with secret values that are sent to a member from now on. */
function secretsSentTo(federation: KeySimulation, index: number): KeyMessage[] {
	const sent: KeyMessage[] = [];
	federation.simulation.intercept(({ to, message }) => {
		const isSecret =
			message.kind === "dealing" ? message.values !== undefined : message.kind.startsWith("piece");
		if (to === federation.peer(index) && isSecret) sent.push(message);
		return undefined;
	});
	return sent;
}

function expectWaiting(federation: KeySimulation, holder: number, helpers: number[]): void {
	federation.wait(40_000);
	expect(federation.key(holder)?.share).toBeUndefined();
	expect(federation.waitingAt(holder)).toEqual(helpers);
}

describe("a repair", () => {
	test("needs no approval for a member that missed scheduled renewals, also after its helpers restart", () => {
		const federation = withKey({ members: 3 });
		federation.crash(0);
		for (const epoch of [2, 3]) {
			federation.passedMs += MONTH_MS;
			federation.run(epoch);
		}
		for (const index of [1, 2, 0]) federation.restart(index);
		federation.run(3);
		// The next copy of that share does.
		federation.wait(1000);
		for (const index of [1, 2]) federation.restart(index);
		federation.loseShare(0);
		expectWaiting(federation, 0, [1, 2]);
	});

	test.each([
		["was connected", false],
		["was away", true],
	])("after a requested refresh needs approval for a member that %s", (_, isAway) => {
		const federation = withKey({ members: 3 });
		const stolen = federation.disk(0);
		if (isAway) federation.crash(0);
		federation.refresh(1);
		federation.run(2);
		federation.crash(0);
		const sent = secretsSentTo(federation, 0);
		federation.add(0, stolen);
		expectWaiting(federation, 0, [1, 2]);
		expect(sent).toEqual([]);
	});

	test.each([
		["needs no approval", false],
		["needs the new member's approval too, after a requested refresh,", true],
	])("%s for a member that missed an admission", (_, isRefreshed) => {
		const federation = withKey({ members: 4, joined: 3 });
		federation.crash(0);
		if (isRefreshed) {
			federation.refresh(1);
			federation.run(2);
		}
		federation.join(3);
		federation.run(isRefreshed ? 3 : 2);
		federation.restart(0);
		if (isRefreshed) expectWaiting(federation, 0, [1, 2, 3]);
		else federation.run(2);
	});

	test("still needs approval when a scheduled renewal follows the requested one", () => {
		const federation = withKey({ members: 3 });
		federation.crash(0);
		federation.refresh(1);
		federation.run(2);
		federation.passedMs += MONTH_MS;
		federation.run(3);
		federation.restart(0);
		expectWaiting(federation, 0, [1, 2]);
	});

	test("needs approval at holders that missed the requester's dealing", () => {
		const federation = withKey({
			members: 7,
			rules: { assumedCorruptFraction: 0, thresholdKey: { threshold: 2 } },
		});
		const [requester, , , , ...rest] = leaders(federation, 2) as [number, ...number[]];
		const [away, ...unaware] = rest as [number, number, number];
		federation.crash(away);
		// The request is all that these two miss: they learn of the renewal from the other dealers.
		federation.simulation.intercept(({ from, to, message }) => {
			if (message.kind !== "dealing" || message.dealing.plan.epoch !== 2) return undefined;
			const isToUnaware = unaware.some((index) => federation.peer(index) === to);
			return from === federation.peer(requester) && isToUnaware ? [] : undefined;
		});
		federation.refresh(requester);
		federation.wait(15_000);
		for (const index of unaware) federation.approve(index);
		federation.run(2);
		federation.restart(away);
		expectWaiting(
			federation,
			away,
			federation.running.filter((index) => index !== away),
		);
	});

	test("is refused to a holder that ignores the refusal", () => {
		const federation = withKey({ members: 3 });
		federation.simulation.intercept((envelope) =>
			envelope.message.kind === "permit"
				? [{ ...envelope, message: { ...envelope.message, isGranted: true } }]
				: undefined,
		);
		federation.loseShare(0);
		expectWaiting(federation, 0, [1, 2]);
	});

	test("needs t approvals, which survive a restart and serve once", () => {
		const federation = withKey({ members: 3 });
		const share = federation.key(0)?.share;
		expect(() => federation.approve(0, [1])).toThrow(/no repair/);
		federation.loseShare(0);
		federation.wait(1000);
		federation.approve(0, [1]);
		federation.restart(1);
		expectWaiting(federation, 0, [2]);
		federation.approve(0, [2]);
		federation.run();
		expect(federation.key(0)?.share).toEqual(share);
		federation.wait(1000);
		federation.loseShare(0);
		expectWaiting(federation, 0, [1, 2]);
	});

	test.each([
		[-60_000, [2]],
		[0, [1, 2]],
	])("is approved for 24 hours: %i ms from then, it waits at %j", (offsetMs, helpers) => {
		const federation = withKey({ members: 3 });
		federation.loseShare(0);
		federation.wait(1000);
		federation.approve(0, [1]);
		federation.passedMs += APPROVAL_MS + offsetMs;
		federation.loseShare(0);
		expectWaiting(federation, 0, helpers);
	});
});

describe("a thief with a member's identity key", () => {
	test("cannot start a renewal without a current share", () => {
		const federation = withKey({ members: 3 });
		const { chain, simulation } = federation;
		const plan = planFor(chain.head, federation.machine(0).view.latest, true) as KeyPlan;
		const dealt = deal({ seed: new Uint8Array(32), context: new Uint8Array(), threshold: 2, holders: 3 });
		const dealing = signDealing(federation.keys[0] as SigningKey, chain.federationId, plan, dealt);
		const sent = secretsSentTo(federation, 0);
		for (const to of [1, 2])
			simulation.inject({
				from: federation.peer(0),
				to: federation.peer(to),
				message: { kind: "dealing", dealing },
			});
		federation.wait(20_000);
		expect(sent).toEqual([]);
	});

	test("is dealt the next share if it is connected during a renewal, as the manual warns", () => {
		const federation = withKey({ members: 3 });
		federation.crash(0);
		federation.add(0, []);
		federation.refresh(1);
		federation.run(2);
		expect(federation.key(0)?.share?.epoch).toBe(2);
	});

	test("and its share gets nothing usable once the member is expelled and admitted under a new identity", () => {
		const federation = withKey({ members: 4, joined: 3 });
		const before = federation.common;
		const stolen = federation.key(0)?.share as KeyShare;
		// The thief stays connected in the member's place, with its whole disk, and asks for all that it can.
		const sent = secretsSentTo(federation, 0);
		federation.expel(0);
		federation.refresh(0);
		const hasShares = (epoch: number, members: number[]) => () =>
			members.every((index) => federation.key(index)?.share?.epoch === epoch);
		const { simulation } = federation;
		simulation.run({ untilMs: 60_000, until: hasShares(2, [1, 2]) });
		federation.join(3);
		simulation.run({ untilMs: 120_000, until: hasShares(3, [1, 2, 3]) });
		federation.loseShare(0);
		federation.wait(40_000);
		expect(sent).toEqual([]);
		expect(federation.waitingAt(0)).toEqual([]);

		federation.crash(0);
		const after = federation.common;
		expect(after).toMatchObject({ epoch: 3, threshold: 2, holders: federation.chain.electorate.members });
		expect(publicKey(after, "sealing")).toEqual(publicKey(before, "sealing"));
		// The stolen share is no share of the new epoch, and with t - 1 new ones it does not give the secret.
		for (const index of [1, 2, 3]) expect(areValuesOf(after.commitments, index, stolen.values)).toBe(false);
		for (const member of [1, 2, 3]) {
			const share = federation.key(member)?.share as KeyShare;
			if (share.index === stolen.index) continue;
			const { sealing } = combineValues(
				[stolen.values, share.values],
				weightsAt(0, [stolen.index, share.index]),
			);
			expect(toHex(GROUPS.sealing.multiplyBase(sealing))).not.toBe(toHex(publicKey(after, "sealing")));
		}
	});
});
