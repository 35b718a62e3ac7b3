/** A quorum below the threshold cannot get the key by changing the charter. */
import { expect, test } from "vitest";
import { publicKey } from "#crypto/threshold/keyset.ts";
import { type KeySimulation, withKey } from "./keySimulation.ts";

/** The key needs all three members, and the first two approve everything. */
function withVeto(): KeySimulation {
	const federation = withKey({ members: 4, joined: 3, rules: { thresholdKey: { threshold: 3 } } });
	federation.hasApproved = (index) => index !== 2;
	return federation;
}

function amend(federation: KeySimulation, changes: object): void {
	const rules = { ...federation.chain.head.rules, ...changes };
	federation.change({ by: 0, change: { kind: "rules", rules } });
}

const unapprovedAt = (federation: KeySimulation, index: number) =>
	federation.machine(index).view.unapproved.map(({ request }) => request.change.kind);

test.each([
	["a lower threshold", ["rules"], (one: KeySimulation) => amend(one, { thresholdKey: { threshold: 2 } })],
	["the default threshold", ["rules"], (one: KeySimulation) => amend(one, { thresholdKey: {} })],
	["a new holder", ["join"], (one: KeySimulation) => one.join(3)],
	[
		"a lower threshold by way of a passing member",
		["join", "rules"],
		(one: KeySimulation) => {
			one.join(3);
			amend(one, { thresholdKey: {} });
			one.leave(3);
		},
	],
])("%s waits for t approvals", (_, kinds, change) => {
	const federation = withVeto();
	const key = publicKey(federation.common, "sealing");
	change(federation);
	federation.wait(30_000);
	federation.restart(2);
	federation.wait(30_000);
	expect(federation.common).toMatchObject({ epoch: 1, threshold: 3 });
	expect([0, 2].map((index) => unapprovedAt(federation, index))).toEqual([[], kinds]);

	federation.hasApproved = () => true;
	federation.run(2);
	expect(publicKey(federation.common, "sealing")).toEqual(key);
	expect(federation.running.flatMap((index) => federation.simulation.faults(federation.peer(index)))).toEqual(
		[],
	);
});

test("an expulsion that lowers the threshold waits for t approvals", () => {
	const federation = withKey({
		members: 8,
		rules: { thresholdKey: { threshold: 7 }, assumedCorruptFraction: 0.15 },
	});
	federation.hasApproved = (index) => index < 6;
	federation.crash(7);
	federation.expel(7);
	federation.wait(20_000);
	expect(federation.common).toMatchObject({ epoch: 1, threshold: 7 });

	federation.hasApproved = () => true;
	federation.run(2);
	expect(federation.common.threshold).toBe(6);
});

test("t approvals suffice, and the member that refused gets its share", () => {
	const federation = withKey({
		members: 5,
		rules: { thresholdKey: { threshold: 4 }, assumedCorruptFraction: 0 },
	});
	federation.hasApproved = (index) => index < 4;
	amend(federation, { thresholdKey: { threshold: 2 } });
	federation.run(2);
	expect(federation.common.threshold).toBe(2);
	expect(unapprovedAt(federation, 4)).toEqual([]);
});

test("a change that was undone does not hold up a renewal", () => {
	const federation = withVeto();
	amend(federation, { thresholdKey: { threshold: 2 } });
	federation.wait(20_000);
	amend(federation, { thresholdKey: { threshold: 3 } });
	federation.refresh(0);
	federation.run(2);
	expect(federation.common.threshold).toBe(3);
});

test("a new key needs only the quorum", () => {
	const federation = withVeto();
	const key = publicKey(federation.common, "sealing");
	amend(federation, { thresholdKey: { threshold: 2, generation: 2 } });
	federation.run(2);
	expect(publicKey(federation.common, "sealing")).not.toEqual(key);
});

test("a lower threshold is remembered until the key is replaced", () => {
	const rules = { thresholdKey: { threshold: 2 }, assumedCorruptFraction: 0 };
	const federation = withKey({ members: 3, rules });
	federation.hasApproved = () => true;
	amend(federation, { thresholdKey: { threshold: 3 } });
	federation.run(2);
	expect([federation.common.threshold, federation.machine(0).view.lowestThreshold]).toEqual([3, 2]);

	amend(federation, { thresholdKey: { threshold: 3, generation: 2 } });
	federation.run(3);
	expect(federation.machine(0).view.lowestThreshold).toBe(3);
});

function withRaisedThreshold(): KeySimulation {
	const rules = { thresholdKey: { threshold: 2 }, assumedCorruptFraction: 0 };
	const federation = withKey({ members: 4, rules });
	federation.hasApproved = () => true;
	amend(federation, { thresholdKey: { threshold: 3 } });
	federation.run(2);
	return federation;
}

function renewUntil(federation: KeySimulation, lastEpoch: number): void {
	for (let epoch = federation.common.epoch + 1; epoch <= lastEpoch; epoch++) {
		federation.passedMs += 3_600_000;
		federation.refresh(1);
		federation.run(epoch);
	}
}

test("a lower threshold is remembered after many renewals and a restart", { tags: "slow" }, () => {
	const federation = withRaisedThreshold();
	renewUntil(federation, 18);
	expect(federation.machine(0).view.lowestThreshold).toBe(2);
	federation.restart(0);
	expect(federation.machine(0).view.lowestThreshold).toBe(2);
});

test("a lower threshold is remembered by a member that has missed epochs", { tags: "slow" }, () => {
	const federation = withRaisedThreshold();
	federation.crash(0);
	renewUntil(federation, 5);
	federation.restart(0);
	federation.wait(20_000);
	expect(federation.machine(0).view).toMatchObject({ latest: { keyset: { epoch: 5 } }, lowestThreshold: 2 });
});
